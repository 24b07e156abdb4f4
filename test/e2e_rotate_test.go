//go:build e2e

package test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"hardway/pki"
	"hardway/rollout"
	"hardway/test/sample"
)

// The rotations that restart nothing are tried on a control plane without machines, too, with all their side roads. TestRotationsOnMachines has
// every rotation.

func TestRotationsOfTheFrontProxyAuthority(t *testing.T) {
	underRotation(t, func(c *controlPlane, rows *tabwriter.Writer) {
		c.isTakenBack(t)
		// A rotation is also what helps where the key is lost.
		must(t, os.Remove(filepath.Join(c.work, pki.File("front-proxy-ca.key"))))
		c.bringsTheNext(t)
		c.rotates(t, rotated{"front-proxy", stagesOf("ca", "front-proxy"), keepTold, []string{"up"}}, rows)
		c.goesOverToAKeyElsewhere(t)
	})
}

// isTakenBack promotes an authority and takes all of it back, killed in the middle of that: hosts hold what they held.
func (c *controlPlane) isTakenBack(t *testing.T) {
	rotate := func(code int, words ...string) result {
		return c.exits(code, append([]string{"rotate", "ca", "front-proxy"}, words...)...)
	}
	bundle := filepath.Join(c.Root("kmaster2"), pki.KubernetesDir, pki.FrontProxyBundle)
	before, err := os.ReadFile(bundle)
	must(t, err)
	c.bringsTheNext(t) // hosts hear of it before it signs
	rotate(0, "--stage", "prepare")
	if accepted, err := os.ReadFile(bundle); err != nil || strings.Count(string(accepted), "BEGIN CERTIFICATE") != 2 {
		t.Errorf("hosts do not accept the one that was brought along: %v\n%s", err, accepted)
	}
	if told := c.toldInside("requestheader-client-ca-file"); strings.Count(told, "BEGIN CERTIFICATE") != 2 {
		t.Errorf("aggregated API servers are not told of the next one before it signs:\n%s", told)
	}
	rotate(0, "--stage", "promote")
	if !c.killedIn(1, "apply all", "commit", "rotate", "ca", "front-proxy", "--undo") {
		t.Error("it was never in the middle of taking promote back")
	}
	if got := rotate(0, "--undo"); !strings.Contains(got.out, "finished what was cut off, now: prepared") {
		t.Errorf("what was cut off is not finished first:\n%s", got.out)
	}
	if got := rotate(0, "--undo"); !strings.Contains(got.out, "now: no rotation is under way") {
		t.Errorf("prepare is not taken back:\n%s", got.out)
	}
	if got := rotate(1, "--undo"); !strings.Contains(got.errors, "no rotation is under way") {
		t.Errorf("with nothing to take back it says:\n%s", got.errors)
	}
	if after, err := os.ReadFile(bundle); err != nil || string(after) != string(before) {
		t.Errorf("the bundle is another than before: %v", err)
	}
}

// bringsTheNext puts a front-proxy authority there that was made elsewhere.
func (c *controlPlane) bringsTheNext(t *testing.T) {
	another := sample.PKI(t, c.spec).WorkDir()
	for _, end := range []string{".crt", ".key"} {
		data, err := os.ReadFile(another.Path(pki.File("front-proxy-ca" + end)))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(c.work, pki.File("front-proxy-ca.next"+end)), data, 0o600))
	}
}

// goesOverToAKeyElsewhere rotates to an authority whose key hardway never sees: somebody else signs what is asked for.
func (c *controlPlane) goesOverToAKeyElsewhere(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	root := &x509.Certificate{
		Subject: pkix.Name{CommonName: "elsewhere"}, SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(5, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	signed := func(template *x509.Certificate, public any) []byte {
		der, err := x509.CreateCertificate(rand.Reader, template, root, public, key)
		must(t, err)
		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	}
	c.write("pki/front-proxy-ca.next.crt", string(signed(root, key.Public())))
	rotate := func(code int, stage string) result {
		return c.exits(code, "rotate", "ca", "front-proxy", "--stage", stage)
	}
	rotate(0, "prepare")
	if got := rotate(1, "promote"); !strings.Contains(got.errors, "--csr-only") {
		t.Errorf("who is to sign is not said:\n%s", got.errors)
	}
	c.exits(0, "pki", "all", "--csr-only")
	requests, err := filepath.Glob(filepath.Join(c.work, "pki/*/front-proxy-client.csr"))
	must(t, err)
	answers := []string{"pki", "import"}
	for i, file := range requests {
		text, err := os.ReadFile(file)
		must(t, err)
		block, _ := pem.Decode(text)
		request, err := x509.ParseCertificateRequest(block.Bytes)
		must(t, err)
		answer := filepath.Join(t.TempDir(), fmt.Sprint(i, ".crt"))
		must(t, os.WriteFile(answer, signed(&x509.Certificate{
			Subject: request.Subject, SerialNumber: big.NewInt(int64(i + 2)), NotBefore: root.NotBefore, NotAfter: time.Now().AddDate(1, 0, 0),
			DNSNames: request.DNSNames, IPAddresses: request.IPAddresses, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}, request.PublicKey), 0o600))
		answers = append(answers, answer)
	}
	c.exits(0, answers...)
	rotate(0, "promote")
	rotate(0, "finish")
	c.exits(0, "verify")
}

func TestRotationsOfLeaves(t *testing.T) {
	underRotation(t, func(c *controlPlane, rows *tabwriter.Writer) { c.leavesAreRenewed(t, rows) })
}

// underRotation prints a table of what clients saw.
func underRotation(t *testing.T, do func(*controlPlane, *tabwriter.Writer)) {
	c := withKubernetes(t)
	c.exits(0, "up")
	seenByClients(t, func(rows *tabwriter.Writer) { do(c, rows) })
}

// leavesAreRenewed makes every certificate anew, with new keys, and holds that nothing restarts.
func (c *controlPlane) leavesAreRenewed(t *testing.T, rows *tabwriter.Writer) {
	before := c.rehearsal.processes()
	var took time.Duration
	c.kubectl("admin", "config", "set-context", "mine") // keeps no host from getting its certificates
	c.unnoticed(t, "rotate certs", enoughRequests, nil, rows, func() {
		began := time.Now()
		if n, leaves := len(c.json(3, "rotate", "certs", "--within", "8760h").Changes), len(pki.Catalogue(c.spec)); n < 3*leaves {
			t.Errorf("%d changes: that is not a pair and its delivery for each of %d leaves", n, leaves)
		}
		took = time.Since(began)
	})
	c.kubectl("admin", "config", "delete-context", "mine")
	c.exits(0, "kubeconfig", "admin")
	if took > time.Minute {
		t.Errorf("three masters took %v, want a minute", took)
	}
	for unit, pid := range c.rehearsal.processes() {
		if pid != before[unit] {
			t.Errorf("%s was restarted", unit)
		}
	}
	c.exits(0, "verify")
	c.lastCommitIsFinished(t)
	c.lastStepIsFinished(t)
	state := c.deliveredState()
	c.nothingIsDue(t)
	if after := c.deliveredState(); len(changed(state, after)) > 0 {
		t.Errorf("with nothing due hosts have changed: %v", changed(state, after))
	}
}

// nothingIsDue is a run of a schedule that finds nothing to do, and says so in a line.
func (c *controlPlane) nothingIsDue(t *testing.T) {
	t.Helper()
	began := time.Now()
	if got := c.exits(0, "rotate", "certs", "--unattended"); strings.Count(got.out, "\n") != 1 || !strings.Contains(got.out, "nothing is due") {
		t.Errorf("with nothing due it says:\n%s", got.out)
	}
	measured.add(t, "`rotate certs --unattended` with nothing due took", time.Since(began).Round(time.Millisecond).String())
}

// lastCommitIsFinished has a host be as a renewal leaves it that dies when the last certificate stands: one rename before the end of its commit.
func (c *controlPlane) lastCommitIsFinished(t *testing.T) {
	generations, err := filepath.Glob(filepath.Join(c.Root("kmaster3"), rollout.GenerationsDir, "*"))
	must(t, err)
	must(t, os.Rename(slices.Max(generations), filepath.Join(c.Root("kmaster3"), rollout.UnfinishedDir)))
	c.exits(3, "diff")
	c.exits(0, "rotate", "certs", "--unattended")
	c.exits(0, "diff")
}

// lastStepIsFinished kills a renewal when all hosts have their certificates, and add-ons inside the cluster have not.
func (c *controlPlane) lastStepIsFinished(t *testing.T) {
	if !c.killedIn(1, "apply manifests", "begin", "rotate", "certs", "metrics-server", "front-proxy-client") {
		t.Error("it never came to the objects in the cluster")
	}
	if got := c.exits(0, "rotate", "certs", "--unattended"); strings.Contains(got.out, "nothing is due") {
		t.Errorf("what was cut off is not finished:\n%s", got.out)
	}
	if again := c.exits(0, "up"); !strings.Contains(again.out, "nothing changed") {
		t.Errorf("`up` finds something to do after it:\n%s", again.out)
	}
}
