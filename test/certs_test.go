package test

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hardway/cluster"
	"hardway/controlplane"
)

// TestCertificatesAreCheckedWhereTheyStand looks at hosts and servers: what is missing on one of them hides nothing else.
func TestCertificatesAreCheckedWhereTheyStand(t *testing.T) {
	t.Parallel()
	r := rehearse(t)
	r.up()
	metrics := filepath.Join(t.TempDir(), "hardway.prom")
	doc := r.json(0, "certs", "check", "--live", "--metrics-file", metrics)
	var items strings.Builder
	for _, item := range doc.Items {
		items.Write(item)
	}
	client := strings.TrimPrefix(r.spec.Hosts[0].ClientURL(), "https://")
	written, err := os.ReadFile(metrics)
	must(t, err)
	for _, where := range []string{"kmaster1:/etc/etcd/pki/server.crt", client, "kubeconfig/admin.kubeconfig"} {
		if !strings.Contains(items.String(), `"`+where+`"`) || !strings.Contains(string(written), `where="`+where+`"`) {
			t.Errorf("nothing is said of %s", where)
		}
	}
	renewedByHand(t, r)
	must(t, os.Remove(filepath.Join(r.Root("kmaster2"), "etc/etcd/pki/server.crt")))
	must(t, os.Remove(filepath.Join(r.Root("kmaster2"), "etc/kubernetes/pki/scheduler.crt")))
	found := r.json(3, "certs", "check", "--live").Problems
	for _, file := range []string{"/etc/etcd/pki/server.crt", "/etc/kubernetes/pki/scheduler.crt"} {
		if !slices.ContainsFunc(found, func(p cluster.Problem) bool { return p.Host == "kmaster2" && p.Subject == file && p.Hint != "" }) {
			t.Errorf("%s is missing on kmaster2, and found is %+v", file, found)
		}
	}
}

// A renewal that died when the last certificate stood has not seen what is served: the next one does.
func TestARenewalWithNothingDueAsksServers(t *testing.T) {
	t.Parallel()
	r := rehearse(t)
	r.up()
	// No API server runs here: in its place stands somebody with a certificate of his own.
	listener, err := net.Listen("tcp", controlplane.Ready(r.spec.Hosts[0]).Address)
	must(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{ErrorLog: log.New(io.Discard, "", 0)}}
	server.StartTLS()
	defer server.Close()
	if got := r.exits(3, "rotate", "certs", "--unattended"); !strings.Contains(got.out, "kmaster1: kube-apiserver.service: serves at") {
		t.Errorf("with another certificate on the wire it says:\n%s", got.out)
	}
}

// renewedByHand issues a certificate with the key that is there, as it is after requests were signed elsewhere, too: a renewal with nothing
// due brings it to its host.
func renewedByHand(t *testing.T, r *rehearsal) {
	t.Helper()
	if got := r.exits(0, "rotate", "certs", "--dry-run"); !strings.Contains(got.out, "nothing is due") {
		t.Errorf("with every certificate delivered it says:\n%s", got.out)
	}
	must(t, os.Remove(filepath.Join(r.work, "pki/kmaster1/etcd-server.crt")))
	r.exits(0, "pki", "etcd")
	got := r.exits(0, "rotate", "certs", "--dry-run")
	for _, want := range []string{"have not come to everybody", "new server.crt; reads it by itself: etcd"} {
		if !strings.Contains(got.out, want) {
			t.Errorf("with a certificate that its host lacks it does not say %q:\n%s", want, got.out)
		}
	}
}
