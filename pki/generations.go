package pki

import (
	"crypto"
	"fmt"
	"os"
	"time"

	"hardway/artifact"
	"hardway/cluster"
)

// ServiceAccount is the name of the key pair that signs service-account tokens, beside those of the authorities.
const ServiceAccount = "service-account"

// generations is the files of one thing of which there may be a next and a retired one: where its certificate and its key stand,
// by generation. The service-account key has no certificate.
type generations struct {
	cert, key func(generation string) string
	// more is what is exchanged with it.
	more []func(generation string) string
	// make is a new one, as files of the next generation.
	make func(s *Store, now time.Time) ([]artifact.Local, error)
}

func generationsOf(name string) generations {
	if name == ServiceAccount {
		return generations{key: serviceAccountKeyFile, make: (*Store).nextServiceAccount}
	}
	row := authorityRow(name)
	g := generations{cert: row.certFile, key: row.keyFile, make: func(s *Store, now time.Time) ([]artifact.Local, error) { return s.nextAuthority(row, now) }}
	g.more = []func(string) string{func(generation string) string { return recipientsOf(row.keyFile(generation)) }}
	if name == Kubernetes {
		g.more = append(g.more, ClusterSigner().certFile, ClusterSigner().keyFile)
	}
	return g
}

// files is where they are, the one first that has to be there.
func (g generations) files(generation string) []string {
	if g.cert == nil {
		return []string{g.key(generation)}
	}
	files := []string{g.cert(generation), g.key(generation)}
	for _, m := range g.more {
		files = append(files, m(generation))
	}
	return files
}

// SigningFiles is the files of the work directory that an authority signs with: certificates and keys.
func SigningFiles(authority string) []string { return generationsOf(authority).files(current) }

// Rotation is how far one has come in the work directory.
type Rotation string

// The states of a rotation: none is under way; the next one is accepted besides; it has taken over, and the one before is accepted
// still.
const (
	Settled  Rotation = "settled"
	Prepared Rotation = "prepared"
	Promoted Rotation = "promoted"
)

// Rotation is that of an authority, or of the service-account key.
func (s *Store) Rotation(name string) Rotation {
	g := generationsOf(name)
	for _, state := range []struct {
		of   string
		says Rotation
	}{{next, Prepared}, {retired, Promoted}} {
		for _, file := range g.files(state.of) {
			if s.exists(file) {
				return state.says
			}
		}
	}
	return Settled
}

// signedFile marks a next one that has signed, because it was promoted and taken back.
func signedFile(name string) string { return File(name + ".next.signed") }

// NextHasSigned reports whether somebody may have something of the next one, though it does not sign.
func (s *Store) NextHasSigned(name string) bool { return s.exists(signedFile(name)) }

// Turn brings the files of a thing from one state of its rotation to a neighbouring one: what to write, and what to take off. What follows from them, bundles and certificates, is for Plan to find out. Keys that are taken off are gone for good.
func (s *Store) Turn(name string, from, to Rotation, now time.Time) (write []artifact.Local, gone []string, err error) {
	g := generationsOf(name)
	switch [2]Rotation{from, to} {
	case [2]Rotation{Settled, Prepared}:
		write, err = g.make(s, now)
		return write, nil, err
	case [2]Rotation{Prepared, Promoted}:
		write, gone, err := s.shift(g, []string{current, retired}, []string{next, current})
		return write, append(gone, s.standing([]string{signedFile(name)})...), err
	case [2]Rotation{Promoted, Prepared}:
		if err := s.mayReturn(g, now); err != nil {
			return nil, nil, err
		}
		write, gone, err := s.shift(g, []string{current, next}, []string{retired, current})
		return append(write, public(signedFile(name), []byte("it has signed already: what it has made is around\n"))), gone, err
	case [2]Rotation{Prepared, Settled}:
		return nil, s.standing(append(g.files(next), signedFile(name))), nil
	case [2]Rotation{Promoted, Settled}:
		return nil, s.standing(g.files(retired)), nil
	}
	return nil, nil, fmt.Errorf("failed to turn %s: there is no way from %s to %s", name, from, to)
}

// mayReturn refuses to have the one before take over again where it cannot sign: all certificates would wait for it, and no stage would come
// to its end any more. Where neither key is here, both are kept elsewhere.
func (s *Store) mayReturn(g generations, now time.Time) error {
	if g.cert == nil {
		return nil
	}
	certs, err := s.readCertificates(g.cert(retired))
	if err != nil || len(certs) == 0 {
		return err
	}
	const hint = "go on to finish; promote cannot be taken back"
	if ended := certs[0].NotAfter; now.After(ended) {
		return problem(g.cert(retired), hint, "it ended on %s: nothing can be signed with it any more", day(ended))
	}
	if s.exists(g.key(current)) && !s.exists(g.key(retired)) {
		return problem(g.key(retired), hint+" unless this key is put there again", "it is missing: nothing can be signed with the authority of before")
	}
	return nil
}

// shift gives generations another name, each {from, to}.
func (s *Store) shift(g generations, moves ...[]string) (write []artifact.Local, gone []string, err error) {
	filled := map[string]bool{}
	for _, m := range moves {
		from, to := g.files(m[0]), g.files(m[1])
		for i, file := range from {
			data, err := s.read(file)
			if err != nil {
				return nil, nil, err
			}
			switch {
			case data == nil && i > 0:
				continue // a key may be kept elsewhere or lie in the clear, and an intermediate be wanted by nobody
			case data == nil:
				return nil, nil, problem(file, "restore "+workDir+"/ from a backup", "it is missing in the middle of a rotation")
			}
			info, err := os.Stat(s.work.Path(file))
			if err != nil {
				return nil, nil, problem(file, "look at its permissions", "it cannot be read: %v", err)
			}
			write = append(write, artifact.Local{Path: to[i], Mode: info.Mode().Perm(), Data: data})
			filled[to[i]] = true
		}
	}
	for _, m := range moves {
		for _, file := range s.standing(g.files(m[0])) {
			if !filled[file] {
				gone = append(gone, file)
			}
		}
	}
	return write, gone, nil
}

func (s *Store) standing(files []string) []string {
	var out []string
	for _, f := range files {
		if s.exists(f) {
			out = append(out, f)
		}
	}
	return out
}

// nextAuthority makes the one that will sign. One that was brought along is exchanged for another that is brought along.
func (s *Store) nextAuthority(row AuthorityRow, now time.Time) ([]artifact.Local, error) {
	a, err := s.Authority(row.Name, now)
	if err != nil {
		return nil, err
	}
	if a.Signer == nil {
		return nil, missing(row.CertFile(), row.Group)
	}
	if len(a.Signer.Chain) > 1 || a.Signer.Key == nil {
		return nil, problem(row.certFile(next), fmt.Sprintf("put the next one there, with its chain up to the root, and its key into %s unless that stays elsewhere (docs/rotation.md says how one is made); then run the same command again", row.keyFile(next)),
			"the %s authority is no root that was made here, so hardway cannot make the next one", row.Name)
	}
	pair, err := newAuthority(s.spec.PKI, row, windowOf(now, s.spec.PKI.Validity.CA.Duration), nil)
	if err != nil {
		return nil, err
	}
	files, err := s.atRest(row.keyFile(next), pair.Key)
	return append(files, public(row.certFile(next), encodeCertificates(pair.Chain...))), err
}

// serviceAccountKeyFile is where a generation of the key stands that signs service-account tokens.
func serviceAccountKeyFile(generation string) string { return File("sa" + generation + ".key") }

func (s *Store) nextServiceAccount(time.Time) ([]artifact.Local, error) {
	key, err := newKey(s.spec.PKI.Key)
	if err != nil {
		return nil, err
	}
	data, err := encodeKey(key)
	return []artifact.Local{secret(serviceAccountKeyFile(next), data)}, err
}

// tokenKeys is every public key whose tokens are accepted, the oldest first; nil where there is no key that signs.
func (s *Store) tokenKeys() ([]crypto.PublicKey, error) {
	var keys []crypto.PublicKey
	var problems cluster.Problems
	signs := false
	for _, generation := range []string{retired, current, next} {
		key, err := s.readKey(serviceAccountKeyFile(generation))
		if err := collect(&problems, err); err != nil {
			return nil, err
		}
		if key != nil {
			keys = append(keys, key.Public())
			signs = signs || generation == current
		}
	}
	if !signs {
		keys = nil
	}
	return keys, problems.OrNil()
}
