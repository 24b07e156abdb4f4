package plan

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path"
	"slices"
	"strconv"
	"time"

	"hardway/artifact"
	"hardway/cluster"
	"hardway/controlplane"
	"hardway/etcd"
	"hardway/pki"
	"hardway/remote"
	"hardway/render"
	"hardway/rotate"
	"hardway/worker"
)

// askServed shakes hands with what serves on these hosts, from the hosts themselves, and compares the certificate with the
// one that was delivered for it. A unit that does not answer is for the other questions.
func (e *Env) askServed(ctx context.Context, s view, hosts []string) []cluster.Problem {
	var problems []cluster.Problem
	for _, name := range hosts {
		h, c := s.of(name)
		for _, r := range served(render.Reads(e.Spec, h.node)) {
			i := slices.IndexFunc(h.want.Files, func(f artifact.File) bool { return f.Path == r.Path })
			if i < 0 || !c.State.Units[r.Unit].Running() {
				continue
			}
			if err := servesFile(ctx, h.conn, endpoint(h.node, r), h.want.Files[i]); err != nil {
				problems = append(problems, cluster.Problem{
					Host: name, Subject: r.Unit, Message: err.Error(), Hint: cluster.Journal(name, r.Unit),
				})
			}
		}
	}
	return problems
}

// shownByServers is a problem for each server of a host that shows a certificate which what signs now has not signed: once the other authority
// is forgotten nobody believes it. Who does not answer is for `verify`.
func (e *Env) shownByServers(ctx context.Context, authority string) error {
	found := make([]cluster.Problems, len(e.Spec.Hosts))
	err := remote.ForIndex(ctx, len(found), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		node := e.Spec.Hosts[i]
		conn, err := e.connect(ctx, node)
		if err != nil {
			return err
		}
		for _, s := range serving(e.Spec, node, authority) {
			shown, err := servedLeaf(ctx, conn, endpoint(node, s))
			if err != nil {
				continue
			}
			signed, err := e.store().SignsNow(authority, shown)
			if err != nil {
				return err
			}
			if signed {
				continue
			}
			found[i] = append(found[i], cluster.Problem{
				Host: node.Name, Subject: s.Unit, Message: fmt.Sprintf("still serves at %s with a certificate of the authority that is to be forgotten", endpoint(node, s)),
				Hint: "restart it there; " + cluster.Journal(node.Name, s.Unit),
			})
		}
		return nil
	})
	return errors.Join(err, slices.Concat(found...).OrNil())
}

// serving is the rows of what serves on a host with certificates of an authority, also with one that a kubelet has asked for.
func serving(spec *cluster.Spec, node cluster.Node, authority string) []artifact.Read {
	files, uses := rotate.FilesOn(spec, node), thingOf(authority).Uses(spec)
	return once(render.Reads(spec, node), func(r artifact.Read) bool {
		of := func(f artifact.File) bool { return f.Path == r.Path && path.Ext(f.Path) != ".key" && uses[f.Source] }
		return r.Use == artifact.ServesWith && endpoint(node, r) != "" && slices.ContainsFunc(files, of)
	})
}

// served is the rows of certificates that count as soon as they stand there.
func served(reads []artifact.Read) []artifact.Read { return once(reads, artifact.Read.ServesHot) }

// once is the rows that are wanted, one for each file and unit.
func once(reads []artifact.Read, wanted func(artifact.Read) bool) []artifact.Read {
	var out []artifact.Read
	for _, r := range reads {
		same := func(o artifact.Read) bool { return o.Path == r.Path && o.Unit == r.Unit }
		if wanted(r) && !slices.ContainsFunc(out, same) {
			out = append(out, r)
		}
	}
	return out
}

// endpoint is host:port where a unit of a master serves with a file; empty where it is not known.
func endpoint(node cluster.Node, r artifact.Read) string {
	for _, h := range append(controlplane.Controllers(node), controlplane.Ready(node)) {
		if h.Unit == r.Unit {
			return h.Address
		}
	}
	if r.Unit == worker.KubeletUnit {
		return net.JoinHostPort(node.PrimaryAddress(), strconv.Itoa(cluster.KubeletPort))
	}
	address := map[string]string{pki.Cert(pki.EtcdDir, "server"): node.ClientURL(), pki.Cert(pki.EtcdDir, "peer"): node.PeerURL()}[r.Path]
	if u, err := url.Parse(address); err == nil && r.Unit == etcd.Unit {
		return u.Host
	}
	return ""
}

// errServesNothing is for a server that shows no certificate at all.
var errServesNothing = errors.New("serves nothing")

// servesFile is nil when the first certificate of a file is what is served at an address.
func servesFile(ctx context.Context, from remote.Conn, address string, f artifact.File) error {
	if address == "" {
		return nil
	}
	want, err := firstCertificate(f)
	if err != nil {
		return err
	}
	got, err := servedLeaf(ctx, from, address)
	switch {
	case err != nil:
		return fmt.Errorf("%w at %s: %w", errServesNothing, address, err)
	case !got.Equal(want):
		return fmt.Errorf("serves at %s the certificate with serial %x, and %s holds %x", address, got.SerialNumber, f.Path, want.SerialNumber)
	}
	return nil
}

func firstCertificate(f artifact.File) (*x509.Certificate, error) {
	data, err := artifact.ReadAll(f.Content)
	if err != nil {
		return nil, err
	}
	cert, err := leafIn(data)
	if err != nil {
		return nil, fmt.Errorf("failed to read the certificate that belongs at %s: %w", f.Path, err)
	}
	return cert, nil
}

// servedLeaf is the certificate that a server presents. Whether the server then lets us in does not matter here, nor
// whether we would trust it: it is compared.
func servedLeaf(ctx context.Context, from remote.Conn, address string) (*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	raw, err := from.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = raw.Close() }()
	var leaf *x509.Certificate
	config := &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12, VerifyConnection: func(state tls.ConnectionState) error { //nolint:gosec // see above
		leaf = state.PeerCertificates[0]
		return nil
	}}
	err = tls.Client(raw, config).HandshakeContext(ctx)
	if leaf == nil {
		return nil, errors.Join(errors.New("no certificate"), err)
	}
	return leaf, nil
}
