package plan

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"hardway/kubeconfig"
	"hardway/pki"
	"hardway/remote"
	"hardway/test/sample"
)

// house is a host on which people have files.
type house struct {
	remote.Looker
	people []string
	files  map[string]string
}

func (h house) Host() string { return "kmaster1" }

func (h house) List(context.Context, string) (entries []remote.Entry, err error) {
	for _, p := range h.people {
		entries = append(entries, remote.Entry{Name: p})
	}
	return entries, nil
}

func (h house) ReadFile(_ context.Context, path string) ([]byte, error) {
	if text, ok := h.files[path]; ok {
		return []byte(text), nil
	}
	return nil, fs.ErrNotExist
}

// An authority is not forgotten under people who still show its certificates, whichever of their contexts that is in.
func TestPeoplesOldKubeconfigsAreFound(t *testing.T) {
	written := func(users ...string) string {
		text := "apiVersion: v1\nkind: Config\nusers:\n"
		for _, u := range users {
			name, cert, _ := strings.Cut(u, ":")
			text += fmt.Sprintf("- {name: %s, user: {client-certificate-data: %s}}\n", name, base64.StdEncoding.EncodeToString([]byte(cert)))
		}
		return text
	}
	host := house{people: []string{"anna", "ben", "carla"}, files: map[string]string{
		"/root/.kube/config":         written("admin:new"),
		"/etc/kubernetes/admin.conf": written("kubernetes-admin:old"),
		"/home/anna/.kube/config":    written("elsewhere:of another cluster", "anna:old"),
		"/home/carla/.kube/config":   "no kubeconfig",
	}}
	var got []string
	for _, p := range unfitOn(t.Context(), host, func(data []byte) (against []string) {
		for _, shown := range kubeconfig.CertificatesIn(data) {
			if string(shown.PEM) == "old" {
				against = append(against, shown.Name)
			}
		}
		return against
	}) {
		got = append(got, p.Host+p.Subject+" "+p.Message)
	}
	if want := "kmaster1/etc/kubernetes/admin.conf kubernetes-admin, kmaster1/home/anna/.kube/config anna"; strings.Join(got, ", ") != want {
		t.Errorf("found %q\nwant  %q", strings.Join(got, ", "), want)
	}
}

// Servers do not show certificates of an authority that somebody's kubeconfig does not know. One of another cluster is not theirs.
func TestPeoplesShortBundlesAreFound(t *testing.T) {
	authority := func() (string, *x509.Certificate) {
		store := sample.PKI(t, sample.Spec(t))
		bundle, err := store.Bundle(pki.Kubernetes)
		signer, _, unread := store.Signers(pki.Kubernetes)
		if err := errors.Join(err, unread); err != nil {
			t.Fatal(err)
		}
		return string(bundle), signer
	}
	now, signs := authority()
	next, will := authority()
	others, _ := authority()
	text := "apiVersion: v1\nkind: Config\nclusters:\n"
	for _, c := range [][2]string{{"both", now + next}, {"elsewhere", others}, {"garbage", "?"}, {"short", now}} {
		text += fmt.Sprintf("- {name: %s, cluster: {certificate-authority-data: %s}}\n", c[0], base64.StdEncoding.EncodeToString([]byte(c[1])))
	}
	if got := lacks(signs, will)([]byte(text)); len(got) != 1 || !strings.HasPrefix(got[0], `cluster "short" does not trust`) {
		t.Errorf("found %q", got)
	}
}
