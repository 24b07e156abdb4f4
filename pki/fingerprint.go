package pki

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"path"

	"hardway/artifact"
)

// Accepted tells who is accepted by what a host holds: the fingerprint of the public key of each certificate of a bundle, or of each that
// tokens are signed with. A certificate that was renewed with its key is the same authority.
func Accepted(data []byte) ([]string, error) {
	list, err := blocks(data)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, block := range list {
		public := block.Bytes
		if block.Type == blockCertificate {
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, err
			}
			public = cert.RawSubjectPublicKeyInfo
		}
		out = append(out, artifact.Digest(public))
	}
	return out, nil
}

// Promoted is the fingerprint of what makes things now and of what did before, where a rotation has promoted the one and the other is
// accepted still; both are empty else.
func (s *Store) Promoted(name string) (now, before string, err error) {
	if s.Rotation(name) != Promoted {
		return "", "", nil
	}
	var found [2]string
	for i, generation := range []string{current, retired} {
		data, err := s.read(generationsOf(name).files(generation)[0])
		if data == nil || err != nil {
			return "", "", err
		}
		if name == ServiceAccount {
			found[i], err = SignerOf(data)
		} else if of, unreadable := Accepted(data); unreadable == nil {
			found[i] = of[0]
		} else {
			err = unreadable
		}
		if err != nil {
			return "", "", err
		}
	}
	return found[0], found[1], nil
}

// Signers is the certificate with which an authority signs now, and that with which it will; nil where there is none.
func (s *Store) Signers(name string) (now, then *x509.Certificate, err error) {
	var found [2]*x509.Certificate
	for i, generation := range []string{current, next} {
		certs, err := s.readCertificates(generationsOf(name).files(generation)[0])
		if err != nil {
			return nil, nil, err
		}
		if len(certs) > 0 {
			found[i] = certs[0]
		}
	}
	return found[0], found[1], nil
}

// Following is the fingerprint of what is to make things next; empty where there is none.
func (s *Store) Following(name string) (string, error) {
	_, then, err := s.Signers(name)
	if then == nil || err != nil {
		return "", err
	}
	return artifact.Digest(then.RawSubjectPublicKeyInfo), nil
}

// Covers reports whether who trusts a bundle believes what an authority signs.
func Covers(bundle []byte, authority *x509.Certificate) bool {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(bundle) {
		return false
	}
	_, err := authority.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil
}

// IssuerOf is the fingerprint of the certificate in any of the bundles that has signed a leaf; empty where none has.
func IssuerOf(leaf []byte, bundles ...[]byte) string {
	certs, err := parseCertificates(leaf)
	if err != nil {
		return ""
	}
	for _, bundle := range bundles {
		authorities, _ := parseCertificates(bundle)
		for _, a := range authorities {
			if issued(a, certs[0]) {
				return artifact.Digest(a.RawSubjectPublicKeyInfo)
			}
		}
	}
	return ""
}

// SignsNow reports whether a certificate is of what signs now: the authority itself, or the cluster signer below it.
func (s *Store) SignsNow(authority string, cert *x509.Certificate) (bool, error) {
	for _, file := range SigningFiles(authority) {
		if path.Ext(file) != ".crt" {
			continue
		}
		signers, err := s.readCertificates(file)
		if err != nil {
			return false, err
		}
		if len(signers) > 0 && issued(signers[0], cert) {
			return true, nil
		}
	}
	return false, nil
}

// SignerOf is the fingerprint that Accepted gives for the public half of a private key.
func SignerOf(private []byte) (string, error) {
	key, err := parseKey(private)
	if err != nil {
		return "", err
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	return artifact.Digest(der), err
}

// TokenKeyID is what tokens say of the key that signs them now (k8s.io/kubernetes/pkg/serviceaccount, keyIDFromPublicKey).
func (s *Store) TokenKeyID() (string, error) {
	key, err := s.readKey(serviceAccountKeyFile(current))
	if err != nil {
		return "", err
	}
	if key == nil {
		return "", missing(serviceAccountKeyFile(current), "service-account")
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return "", fmt.Errorf("failed to encode the public half of %s: %w", serviceAccountKeyFile(current), err)
	}
	sum := sha256.Sum256(der)
	return base64.RawURLEncoding.EncodeToString(sum[:]), nil
}
