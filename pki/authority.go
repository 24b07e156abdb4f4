package pki

import (
	"crypto"
	"crypto/x509"
	"slices"
	"time"

	"hardway/cluster"
)

// Names of the authorities.
const (
	Kubernetes = "kubernetes"
	Etcd       = "etcd"
	FrontProxy = "front-proxy"
)

// Authority is one certificate authority with its generations.
type Authority struct {
	Name string
	// Signer issues. Next is trusted already and will issue; Retired is trusted still. Each may be nil.
	Signer, Next, Retired *Pair
	// Trust is every accepted root and intermediate: what the bundle holds.
	Trust []*x509.Certificate
	// clusterSigners is the intermediates below it, by generation, where there are any.
	clusterSigners map[string]*Pair
}

// accepted is what Trust is to be: generations in the order in which they sign, each with what is below it. So the bundle has the same bytes before
// and after the next one has become the one that signs, and its last certificate is another one where somebody new is trusted.
func (a Authority) accepted() []*x509.Certificate {
	return trust(a.Retired, a.clusterSigners[retired], a.Signer, a.clusterSigners[current], a.Next, a.clusterSigners[next])
}

// Pair is an authority's certificate and key of one generation.
type Pair struct {
	// Chain is the certificate followed by its issuers, up to the root.
	Chain []*x509.Certificate
	// Key is nil where the key is kept elsewhere.
	Key crypto.Signer
}

// Cert is the certificate that signs.
func (p *Pair) Cert() *x509.Certificate { return p.Chain[0] }

// Intermediates is what is served after a leaf: the chain without its root.
func (p *Pair) Intermediates() []*x509.Certificate { return p.Chain[:len(p.Chain)-1] }

// window is when the whole chain is valid: an issuer above may end before the certificate that signs.
func (p *Pair) window() window {
	w := windowOfCert(p.Cert())
	for _, c := range p.Chain[1:] {
		w = w.within(windowOfCert(c))
	}
	return w
}

// AuthorityRow is one row of the table of authorities.
type AuthorityRow struct {
	Name string
	// Base is the file name without suffix; CN the subject of one made here, as kubeadm has it.
	Base, CN string
	// Bundle is the name of the trust bundle's file.
	Bundle string
	// Group is the subcommand of pki that issues it.
	Group string
	// PathLength is how many authorities one made here allows below it.
	PathLength int
}

// Authorities is the table of authorities.
func Authorities() []AuthorityRow {
	return []AuthorityRow{
		{Name: Kubernetes, Base: "ca", CN: "kubernetes", Bundle: KubernetesBundle, Group: "ca", PathLength: 1},
		{Name: Etcd, Base: "etcd-ca", CN: "etcd-ca", Bundle: EtcdBundle, Group: "etcd"},
		{Name: FrontProxy, Base: "front-proxy-ca", CN: "front-proxy-ca", Bundle: FrontProxyBundle, Group: "front-proxy"},
	}
}

// The generations of an authority, as the middle part of their file names.
const (
	current = ""
	next    = ".next"
	retired = ".retired"
)

// CertFile is where the signing certificate, with its chain, stands in the work directory.
func (a AuthorityRow) CertFile() string { return a.certFile(current) }

// KeyFile is where the signing key stands in the work directory.
func (a AuthorityRow) KeyFile() string { return a.keyFile(current) }

// BundleFile is where the trust bundle stands in the work directory.
func (a AuthorityRow) BundleFile() string { return File(a.Bundle) }

func (a AuthorityRow) certFile(generation string) string { return CertFile("", a.Base+generation) }
func (a AuthorityRow) keyFile(generation string) string  { return KeyFile("", a.Base+generation) }

func authorityRow(name string) AuthorityRow {
	for _, row := range Authorities() {
		if row.Name == name {
			return row
		}
	}
	return AuthorityRow{}
}

// Authority reads an authority with all its generations. Its Signer is nil when the authority was not made yet. Every
// reason why it cannot be used at the time now is a cluster.Problems.
func (s *Store) Authority(name string, now time.Time) (Authority, error) {
	row := authorityRow(name)
	a := Authority{Name: name, clusterSigners: map[string]*Pair{}}
	var problems cluster.Problems
	for _, g := range []struct {
		name string
		pair **Pair
	}{{current, &a.Signer}, {next, &a.Next}, {retired, &a.Retired}} {
		pair, err := s.pair(row, g.name, now)
		if err := collect(&problems, err); err != nil {
			return a, err
		}
		*g.pair = pair
		if name != Kubernetes || pair == nil {
			continue
		}
		if a.clusterSigners[g.name], err = s.clusterSignerOf(pair, g.name, now); collect(&problems, err) != nil {
			return a, err
		}
	}
	a.Trust = a.accepted()
	return a, problems.OrNil()
}

// pair reads one generation; nil when neither half is there.
func (s *Store) pair(row AuthorityRow, generation string, now time.Time) (*Pair, error) {
	certFile, keyFile := row.certFile(generation), row.keyFile(generation)
	chain, err := s.readCertificates(certFile)
	if err != nil {
		return nil, err
	}
	key, err := s.authorityKey(keyFile, chain)
	switch {
	case err != nil && chain != nil:
		return &Pair{Chain: chain}, err // what it has signed can be judged all the same
	case err != nil:
		return nil, err
	case chain == nil && key == nil:
		return nil, nil
	case chain == nil:
		return nil, problem(certFile, "put the certificate of "+keyFile+" back; to start over with a new authority, move the key away",
			"the authority's certificate is missing while its key is there")
	}
	pair := &Pair{Chain: chain, Key: key}
	// What is retired only verifies what was issued before, so it may have run out.
	if generation == retired {
		now = chain[0].NotAfter
	}
	return pair, pair.check(certFile, keyFile, now)
}

// readCertificates reads the certificates of a file; nil without an error when it is not there.
func (s *Store) readCertificates(file string) ([]*x509.Certificate, error) {
	data, err := s.read(file)
	if data == nil || err != nil {
		return nil, err
	}
	certs, err := parseCertificates(data)
	if err != nil {
		return nil, problem(file, "put a PEM certificate there, and nothing else", "%v", err)
	}
	return certs, nil
}

// trust is every certificate of these, each once.
func trust(pairs ...*Pair) []*x509.Certificate {
	var certs []*x509.Certificate
	for _, pair := range pairs {
		if pair == nil {
			continue
		}
		for _, c := range slices.Backward(pair.Chain) { // what it signs with comes last, below others
			if !slices.ContainsFunc(certs, c.Equal) {
				certs = append(certs, c)
			}
		}
	}
	return certs
}
