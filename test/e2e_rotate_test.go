//go:build e2e

package test

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"hardway/cluster"
	"hardway/controlplane"
	"hardway/pki"
	"hardway/test/load"
	"hardway/test/sample"
)

// rotated is a rotation with its stages as they are typed, and how what was made before it is proven dead.
type rotated struct {
	name   string
	stages [][]string
	// keep takes something of before along; dead holds, when all is done, that nobody takes it any more.
	keep func(t *testing.T, c *controlPlane) (dead func(t *testing.T))
	// kills is where each stage is killed, one after the other, before it may come to its end.
	kills []kill
	// finishedBy is another command that brings the last stage to its end after it was killed; nil is the stage's own.
	finishedBy []string
}

// kill is a moment: when a step has said so many times that it is in a phase.
type kill struct {
	times       int
	step, phase string
}

func (k kill) String() string { return fmt.Sprintf("%s of %s, the %d. time", k.phase, k.step, k.times) }

func lines(kills []kill) string {
	var out strings.Builder
	for _, k := range kills {
		fmt.Fprintln(&out, k)
	}
	return out.String()
}

// inDelivery is when some hosts have their files, and others have not.
var inDelivery = kill{2, "apply all", "commit"}

// everywhere is where each step of a stage begins, and in the middle of its delivery.
var everywhere = []kill{
	{1, "pki all", "begin"}, {1, "kubeconfig all", "begin"}, {1, "encryption-config", "begin"}, {1, "render all", "begin"},
	{1, "apply all", "begin"}, inDelivery, {1, "apply manifests", "begin"},
}

func stagesOf(words ...string) [][]string {
	var out [][]string
	for _, stage := range []string{"prepare", "promote", "finish"} {
		out = append(out, slices.Concat([]string{"rotate"}, words, []string{"--stage", stage}))
	}
	return out
}

// Each rotation exchanges something that a control plane trusts, while clients use it: stage by stage, each killed in the middle of its
// delivery and run again.

func TestRotationsOfTheFrontProxyAuthority(t *testing.T) {
	underRotation(t, func(c *controlPlane, rows *tabwriter.Writer) {
		c.isTakenBack(t)
		// A rotation is also what helps where the key is lost.
		must(t, os.Remove(filepath.Join(c.work, pki.File("front-proxy-ca.key"))))
		c.bringsTheNext(t)
		c.rotates(t, rotated{"front-proxy", stagesOf("ca", "front-proxy"), keepTold, everywhere, []string{"up"}}, rows)
		c.goesOverToAKeyElsewhere(t)
	})
}

// keepTold holds nothing of before: afterwards aggregated API servers are told of the old authority no longer.
func keepTold(_ *testing.T, c *controlPlane) func(*testing.T) {
	return func(t *testing.T) { c.tellsInside(t, pki.FrontProxyBundle, "requestheader-client-ca-file") }
}

// tellsInside holds that whom aggregated API servers are to trust is whom hosts do.
func (c *controlPlane) tellsInside(t *testing.T, bundle, key string) {
	want, err := os.ReadFile(filepath.Join(c.work, pki.File(bundle)))
	must(t, err)
	told := c.toldInside(key)
	if strings.TrimSpace(told) != strings.TrimSpace(string(want)) {
		t.Errorf("%s is\n%s\nand not\n%s", key, told, want)
	}
}

func (c *controlPlane) toldInside(key string) string {
	return c.kubectl("super-admin", "-n", "kube-system", "get", "configmap", "extension-apiserver-authentication", "-o", "jsonpath={.data."+key+"}")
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

func TestRotationsOfTheEncryptionKey(t *testing.T) {
	underRotation(t, func(c *controlPlane, rows *tabwriter.Writer) {
		// No API server has heard of the next key yet, and none is waited for.
		if !c.killedIn(1, "apply all", "begin", "rotate", "encryption-key", "--stage", "prepare") {
			t.Error("prepare was never on its way")
		}
		if got := c.exits(0, "rotate", "encryption-key", "--undo"); !strings.Contains(got.out, "now: no rotation is under way") {
			t.Errorf("what was cut off is not taken back:\n%s", got.out)
		}
		c.rotates(t, rotated{"encryption key", stagesOf("encryption-key"), keepStoredValue, everywhere, nil}, rows)
	})
}

func TestRotationsOfTheEtcdAuthority(t *testing.T) {
	goesUnnoticed(t, rotated{"etcd", stagesOf("ca", "etcd"), keepEtcdClient, everywhere, nil})
}

func TestRotationsOfTheKubernetesAuthority(t *testing.T) {
	goesUnnoticed(t, rotated{"kubernetes", stagesOf("ca", "kubernetes"), keepAdmin, everywhere, nil})
}

func TestRotationsOfTheServiceAccountKey(t *testing.T) {
	stages := stagesOf("service-account")
	stages[2] = append(stages[2], "--revoke-tokens")
	goesUnnoticed(t, rotated{"service-account", stages, keepToken, everywhere, nil})
}

func TestRotationsOfLeaves(t *testing.T) {
	underRotation(t, func(c *controlPlane, rows *tabwriter.Writer) { c.leavesAreRenewed(t, rows) })
}

func goesUnnoticed(t *testing.T, r rotated) {
	underRotation(t, func(c *controlPlane, rows *tabwriter.Writer) { c.rotates(t, r, rows) })
}

// underRotation prints a table of what clients saw.
func underRotation(t *testing.T, do func(*controlPlane, *tabwriter.Writer)) {
	c := withKubernetes(t)
	c.exits(0, "up")
	seenByClients(t, func(rows *tabwriter.Writer) { do(c, rows) })
}

// seenByClients prints the table that something fills.
func seenByClients(t *testing.T, do func(*tabwriter.Writer)) {
	var table strings.Builder
	rows := tabwriter.NewWriter(&table, 0, 8, 2, ' ', 0)
	fmt.Fprintln(rows, "UNDER LOAD\tTIME\tREQUESTS\tFAILED\tLONGEST GAP\tKILLED\tUNITS BEGUN ANEW")
	do(rows)
	must(t, rows.Flush())
	measured.add(t, "what clients saw", table.String())
}

func (c *controlPlane) rotates(t *testing.T, r rotated, rows *tabwriter.Writer) {
	dead := func(*testing.T) {}
	if r.keep != nil {
		dead = r.keep(t, c)
	}
	for i, stage := range r.stages {
		// People get new kubeconfigs between stages, and so do the clients of the load.
		c.unnoticed(t, strings.Join(stage, " "), enoughRequests/len(r.stages)+1, r.kills, rows, func() {
			for _, k := range r.kills {
				if !c.killedIn(k.times, k.step, k.phase, stage...) {
					t.Errorf("%v was never in %s", stage, k)
				}
			}
			if i == len(r.stages)-1 && r.finishedBy != nil {
				stage = r.finishedBy
			}
			c.exits(0, stage...)
		})
	}
	measured.add(t, "each stage of `"+r.name+"` was killed, and run again, at", lines(r.kills))
	c.exits(0, "verify")
	dead(t)
	if again := c.exits(0, "up"); !strings.Contains(again.out, "nothing changed") {
		t.Errorf("`up` finds something to do after it:\n%s", again.out)
	}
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

// enoughRequests is how many clients make in the course of a rotation, at least.
const enoughRequests = 10_000

// unnoticed does something to the control plane under a load of so many requests at least, of which none may fail.
func (c *controlPlane) unnoticed(t *testing.T, what string, requests int, kills []kill, rows *tabwriter.Writer, do func()) {
	t.Helper()
	o := load.Options{Kubeconfig: c.kubeconfig("super-admin"), Watches: 50, Requests: requests, Besides: []string{"secret", "token"}}
	if c.machines != nil {
		o.Besides = append(o.Besides, "metrics")
	}
	before := c.begun()
	report := c.underLoadOf(o, do)
	fmt.Fprintf(rows, "%s\t%s\t%d\t%d\t%s\t%s\t%s\n", what, report.Took.Round(time.Second), report.Requests, report.Failed(),
		report.LongestGap.Length.Round(time.Millisecond), cluster.Count(len(kills), "time"), more(before, c.begun()))
	if report.Failed() > 0 || report.Requests < requests {
		t.Errorf("%s was noticed, or that is no load: %s", what, report)
	}
}

// components is the units whose restarts are counted.
var components = append([]string{"haproxy.service", "kubelet.service", "kube-proxy.service"}, masterUnits...)

// unitStarted is the id of what systemd writes to the journal for each unit that has begun: SD_MESSAGE_UNIT_STARTED in sd-messages.h.
const unitStarted = "39f53479d3a045ac8e11786248231fbf"

// begun is how often each component has begun so far, on all hosts together.
func (c *controlPlane) begun() map[string]int {
	c.t.Helper()
	begun := map[string]int{}
	if c.machines != nil {
		for _, n := range c.spec.Hosts {
			for _, unit := range strings.Fields(c.machines.ssh(n.Name, "journalctl", "--quiet", "--output=cat", "--output-fields=UNIT", "MESSAGE_ID="+unitStarted)) {
				begun[unit]++
			}
		}
		return begun
	}
	for _, row := range c.Status() {
		if slices.Contains(components, row.Unit) {
			begun[row.Unit] += strings.Count(c.log(row.Host, row.Unit), "systemd: "+row.Unit+": started\n")
		}
	}
	return begun
}

// more is which components have begun since, and how often.
func more(before, after map[string]int) string {
	var out []string
	for _, unit := range components {
		if n := after[unit] - before[unit]; n > 0 {
			out = append(out, fmt.Sprintf("%s %d", strings.TrimSuffix(unit, ".service"), n))
		}
	}
	return cmp.Or(strings.Join(out, ", "), "none")
}

// keepStoredValue looks at a Secret in etcd: it is written anew, and can be read.
func keepStoredValue(t *testing.T, c *controlPlane) func(t *testing.T) {
	c.kubectl("super-admin", "-n", "default", "create", "secret", "generic", "rotated", "--from-literal=word=kept")
	return func(t *testing.T) {
		if got := c.kubectl("super-admin", "-n", "default", "get", "secret", "rotated", "-o", "jsonpath={.data.word}"); got != "a2VwdA==" {
			t.Errorf("it is read as %q", got)
		}
		data, err := os.ReadFile(filepath.Join(c.work, controlplane.EncryptionFile))
		must(t, err)
		if text := string(data); !strings.Contains(text, "key2") || strings.Contains(text, "key1") {
			t.Error("the old key is still there, or the new one is not")
		}
	}
}

// keepEtcdClient: whoever shows an old certificate gets no connection.
func keepEtcdClient(t *testing.T, c *controlPlane) func(t *testing.T) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(c.work, "pki/etcd-admin.crt"), filepath.Join(c.work, "pki/etcd-admin.key"))
	must(t, err)
	return func(t *testing.T) {
		for _, n := range c.masters() {
			now, err := tls.LoadX509KeyPair(filepath.Join(c.work, "pki/etcd-admin.crt"), filepath.Join(c.work, "pki/etcd-admin.key"))
			must(t, err)
			address := strings.TrimPrefix(n.ClientURL(), "https://")
			if letsIn(address, now) != nil || letsIn(address, pair) == nil {
				t.Errorf("%s lets the new certificate in: %v, and the old one: %v", n.Name, letsIn(address, now), letsIn(address, pair))
			}
		}
	}
}

// letsIn is nil where a server goes on after it has seen a certificate: with TLS 1.3 a client hears of a refusal when it reads.
func letsIn(address string, pair tls.Certificate) error {
	conn, err := tls.Dial("tcp", address, &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	_, err = conn.Read(make([]byte, 1))
	return err
}

// keepAdmin: an administrator's old certificate is nobody's any more.
func keepAdmin(t *testing.T, c *controlPlane) func(t *testing.T) {
	config, err := clientcmd.BuildConfigFromFlags("", c.kubeconfig("admin"))
	must(t, err)
	pair, err := tls.X509KeyPair(config.CertData, config.KeyData)
	must(t, err)
	return func(t *testing.T) {
		for _, n := range c.masters() {
			if got := c.status(t, n.PrimaryAddress(), &pair, ""); got != http.StatusUnauthorized {
				t.Errorf("%s answers an administrator of before with %d", n.Name, got)
			}
		}
		c.kubectl("admin", "get", "namespaces")
		c.tellsInside(t, pki.KubernetesBundle, "client-ca-file")
	}
}

// keepToken: a token of the old key is refused, one in a Secret too.
func keepToken(t *testing.T, c *controlPlane) func(t *testing.T) {
	var token string
	eventually(t, 30*time.Second, "the account is there", func() bool {
		made, err := c.tryKubectl("super-admin", "-n", "default", "create", "token", "default", "--duration=600s")
		token = strings.TrimSpace(made)
		return err == nil
	})
	for _, n := range c.masters() {
		if got := c.status(t, n.PrimaryAddress(), nil, token); got == http.StatusUnauthorized {
			t.Fatalf("%s never took the token", n.Name)
		}
	}
	return func(t *testing.T) {
		for _, n := range c.masters() {
			if got := c.status(t, n.PrimaryAddress(), nil, token); got != http.StatusUnauthorized {
				t.Errorf("%s answers a token of the old key with %d", n.Name, got)
			}
		}
	}
}

// status is what an API server says to who shows a certificate or a token; 0 where it does not speak with them.
func (c *controlPlane) status(t *testing.T, host string, pair *tls.Certificate, token string) int {
	t.Helper()
	bundle, err := os.ReadFile(filepath.Join(c.work, pki.File(pki.KubernetesBundle)))
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(bundle)
	config := &tls.Config{RootCAs: roots}
	if pair != nil {
		config.Certificates = []tls.Certificate{*pair}
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+net.JoinHostPort(host, "6443")+"/api/v1/namespaces", nil)
	must(t, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		t.Logf("%s: %v", host, err)
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
