package pki

import (
	"crypto/x509"
	"fmt"
	"slices"

	"hardway/cluster"
)

// planned is an authority as it stands together with what will be of it.
type planned struct {
	Authority
	row AuthorityRow
	// fresh: it will be made; window is its validity then.
	fresh  bool
	window window
	// extended: an intermediate below it will be made.
	extended bool
}

// validity is the window of what will sign.
func (a *planned) validity() window {
	if a.fresh {
		return a.window
	}
	return a.Signer.window()
}

// planAuthorities decides on the authorities of the selection, and reads those that its leaves need besides.
func (p *planner) planAuthorities(rows []Request) error {
	needed := map[string]bool{}
	for _, r := range rows {
		needed[r.Authority] = true
	}
	for _, row := range Authorities() {
		if !needed[row.Name] && !p.selection.authority(row.Name) {
			continue
		}
		if err := collect(&p.problems, p.planAuthority(row)); err != nil {
			return err
		}
	}
	return collect(&p.problems, p.refuseKinship())
}

// refuseKinship is for authorities that were brought along. Below one root each of them would let in whom another has signed: a kubelet's
// certificate would open etcd. Where both are trusted already, it is too late to refuse.
func (p *planner) refuseKinship() error {
	rows := slices.DeleteFunc(Authorities(), func(row AuthorityRow) bool { return p.authorities[row.Name] == nil })
	for i, row := range rows {
		for _, other := range rows[:i] {
			mine, others := p.authorities[row.Name].Trust, p.authorities[other.Name].Trust
			for _, c := range mine {
				if contains(others, c) && (!p.trusted(row, c) || !p.trusted(other, c)) {
					return problem(row.CertFile(), fmt.Sprintf("bring one below a root of its own, or move %s and %s away, and have it made here", row.CertFile(), row.KeyFile()),
						"it trusts %s, as %s does: who has a certificate of one would be let in by the other", c.Subject, other.CertFile())
				}
			}
		}
	}
	return nil
}

func contains(certs []*x509.Certificate, c *x509.Certificate) bool {
	return slices.ContainsFunc(certs, func(o *x509.Certificate) bool { return samePublic(o.PublicKey, c.PublicKey) })
}

// trusted reports whether the certificate is in the bundle that stands there.
func (p *planner) trusted(row AuthorityRow, c *x509.Certificate) bool {
	have, err := p.store.readCertificates(row.BundleFile())
	return err == nil && contains(have, c)
}

func (p *planner) planAuthority(row AuthorityRow) error {
	a, err := p.store.Authority(row.Name, p.now)
	if err != nil {
		return err
	}
	if err := p.refuseSameRoot(row, a); err != nil {
		return err
	}
	plan := &planned{Authority: a, row: row}
	switch {
	case a.Signer != nil || p.options.CSROnly:
	case !p.selection.authority(row.Name):
		return problem(row.CertFile(), "hardway pki "+row.Group, "the %s authority is missing, and these certificates are signed by it", row.Name)
	default:
		if err := p.mayBeMade(row, a); err != nil {
			return err
		}
		plan.fresh, plan.window = true, windowOf(p.now, p.store.spec.PKI.Validity.CA.Duration)
	}
	p.authorities[row.Name] = plan
	if p.selection.authority(row.Name) {
		p.decideAuthority(plan)
	}
	for _, decide := range []func(*planned) error{p.decideClusterSigners, p.decideSeals} {
		if err := decide(plan); err != nil {
			return err
		}
	}
	return p.decideBundle(plan)
}

// refuseSameRoot is for a next authority that was brought along: hosts trust its root, and with it whatever else is below that.
func (p *planner) refuseSameRoot(row AuthorityRow, a Authority) error {
	if a.Next == nil || a.Signer == nil || p.store.spec.Waived(cluster.WaiveSameRoot) || p.trusted(row, a.Next.Cert()) {
		return nil
	}
	for _, c := range a.Next.Chain {
		if contains(a.Signer.Chain, c) {
			return problem(row.certFile(next), "bring one below a root of its own; where the old one merely runs out, and nobody else has its key: --waive "+cluster.WaiveSameRoot,
				"it trusts %s, as %s does: who has the key of the old one would be let in after the rotation, too", c.Subject, row.CertFile())
		}
	}
	return nil
}

// asked reports whether signing requests of this authority stand in the work directory: its key is elsewhere on purpose.
func (p *planner) asked(authority string) bool {
	for _, r := range p.store.catalogue().rows {
		if r.Authority == authority && p.store.exists(RequestFile(r.Node, r.Name)) {
			return true
		}
	}
	return false
}

// mayBeMade refuses to make an authority where one has been: that would be a rotation without its order.
func (p *planner) mayBeMade(row AuthorityRow, a Authority) error {
	if p.asked(row.Name) {
		return problem(row.CertFile(), "put its certificate there, then pki import; to make one here after all, remove its *.csr files below "+workDir+"/",
			"the %s authority is missing, and signing requests to it are out: its key is kept elsewhere", row.Name)
	}
	if node, found := p.store.rendered(row.KeyFile(), row.Bundle); found {
		return gone(row.CertFile(), node)
	}
	if !p.store.exists(row.BundleFile()) && a.Next == nil && a.Retired == nil {
		return nil
	}
	return problem(row.CertFile(), fmt.Sprintf("put %s and %s back; to start over with a new authority, move %s away", row.CertFile(), row.KeyFile(), row.BundleFile()),
		"the %s authority is gone, but its trust bundle is still there: a new one would be trusted by nobody", row.Name)
}

func (p *planner) decideAuthority(a *planned) {
	d := Decision{Name: a.Name, File: a.row.CertFile(), Action: Keep, kind: kindAuthority, authority: a.Name}
	switch {
	case a.fresh:
		d.Action, d.NewKey, d.window = Issue, true, a.window
		d.Reason = "there is none yet; valid until " + day(a.window.NotAfter)
	case a.Signer == nil:
		d.Reason = "it is kept elsewhere: put its certificate here before pki import"
	default:
		d.Reason = "valid until " + day(a.Signer.window().NotAfter) + stage(a.Authority)
		if a.Signer.Key == nil {
			d.Reason += "; its private key is not here, so it signs nothing"
		}
	}
	p.decisions = append(p.decisions, d)
}

// stage says where in a rotation an authority is.
func stage(a Authority) string {
	switch {
	case a.Next != nil:
		return "; a rotation is under way: the next one is trusted already"
	case a.Retired != nil:
		return "; a rotation is under way: the retired one is still trusted"
	}
	return ""
}

func (p *planner) decideBundle(a *planned) error {
	if a.Signer == nil && !a.fresh {
		return nil
	}
	d := Decision{Name: a.Name + " bundle", File: a.row.BundleFile(), Action: Keep, Reason: "it holds every accepted certificate", kind: kindBundle, authority: a.Name}
	have, err := p.store.read(d.File)
	switch {
	case err != nil:
		return err
	case have == nil:
		d.Action, d.Reason = Write, "there is none yet"
	case strangers(have, a.Trust):
		return problem(a.row.CertFile(), fmt.Sprintf("keep the certificate that was there as %s, so that it stays trusted; to start over, move %s away",
			a.row.certFile(retired), d.File), "it is another authority than the one in %s, which would be trusted no longer", d.File)
	case a.fresh || a.extended || !holds(have, a.Trust):
		d.Action, d.Reason = Write, "the accepted certificates have changed"
	}
	p.decisions = append(p.decisions, d)
	return nil
}

// holds reports whether a bundle is these certificates, in whatever order: another one alone is not worth a delivery.
func holds(bundle []byte, accepted []*x509.Certificate) bool {
	have, err := parseCertificates(bundle)
	return err == nil && len(have) == len(accepted) && !slices.ContainsFunc(accepted, func(c *x509.Certificate) bool { return !slices.ContainsFunc(have, c.Equal) })
}

// strangers reports whether a bundle holds certificates, and none whose key is still to be accepted. One that was renewed with its key is
// the same authority.
func strangers(bundle []byte, accepted []*x509.Certificate) bool {
	have, err := parseCertificates(bundle)
	return err == nil && !slices.ContainsFunc(have, func(c *x509.Certificate) bool { return contains(accepted, c) })
}
