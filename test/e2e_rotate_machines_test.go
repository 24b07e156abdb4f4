//go:build e2e

package test

import (
	"net"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"hardway/artifact"
	"hardway/controlplane"
	"hardway/pki"
	"hardway/plan"
	"hardway/rollout"
)

// TestRotationsOnMachines exchanges everything that a cluster trusts where it has nodes and pods, too, while clients use it and metrics come from a
// pod. Each stage is killed between all of its steps and in the middle of its delivery, and run again. One of them alone:
//
//	make e2e E2E=TestRotationsOnMachines/etcd
func TestRotationsOnMachines(t *testing.T) {
	m := withMachines(t, "6")
	m.exits(0, "up")
	c := &controlPlane{rehearsal: m.rehearsal, machines: m}
	usageIsKnown(t, c)
	tokens := stagesOf("service-account")
	tokens[2] = append(tokens[2], "--revoke-tokens")
	seenByClients(t, func(rows *tabwriter.Writer) {
		m.inTurn(
			step{"leaves", func(t *testing.T) { c.renewsKilledEverywhere(t, rows) }},
			step{"a key that nobody has heard of is taken back", c.takesAnUnheardKeyBack},
		)
		for _, r := range []rotated{
			{"front-proxy", stagesOf("ca", "front-proxy"), keepTold, nil},
			{"etcd", stagesOf("ca", "etcd"), keepEtcdClient, nil},
			{"encryption-key", stagesOf("encryption-key"), keepStoredValue, nil},
			{"service-account", tokens, keepTokens, nil},
			{"kubernetes", stagesOf("ca", "kubernetes"), keepAdmin, nil},
		} {
			m.inTurn(step{r.name, func(t *testing.T) {
				c.rotates(t, r, rows)
				c.kubeletsAreMet(t)
			}})
		}
		m.inTurn(step{"people and pods are waited for", func(t *testing.T) { c.exchangesWhomPodsTrust(t, rows) }})
	})
	m.inTurn(step{"in one go", c.rotatesInOneGo})
}

// rotatesInOneGo says how long it takes while nobody else has work for this machine.
func (c *controlPlane) rotatesInOneGo(t *testing.T) {
	for _, command := range []string{"rotate certs --within 8760h", "rotate ca kubernetes --yes --restart-workloads"} {
		began := time.Now()
		c.exits(0, strings.Fields(command)...)
		measured.add(t, "`"+command+"` without load took", time.Since(began).Round(100*time.Millisecond).String())
	}
	c.nothingIsDue(t)
	nodesAreReady(t, c)
	usageIsKnown(t, c)
}

// renewsKilledEverywhere kills one renewal of every leaf after the other. What finishes each is the run of a schedule, for which nothing is due any more.
func (c *controlPlane) renewsKilledEverywhere(t *testing.T, rows *tabwriter.Writer) {
	renew := []string{"rotate", "certs", "--within", "8760h"}
	kills := boundaries([]string{"encryption-config", "render all", "apply all", "kubeconfig all", "apply manifests"})
	c.unnoticed(t, strings.Join(renew, " "), enoughRequests, nil, rows, func() { c.exits(0, renew...) })
	c.kubeletsAreMet(t)
	c.unnoticed(t, strings.Join(renew, " "), enoughRequests, kills, rows, func() {
		for _, k := range kills {
			c.killedAt(t, k, renew)
			c.exits(0, "rotate", "certs", "--unattended")
			c.exits(0, "certs", "check", "--live")
			c.exits(0, "diff")
			c.machines.ssh("kmaster1", "test ! -e "+rollout.LockPath)
		}
	})
	measured.add(t, "a renewal was killed, and finished by the next run, at", lines(kills))
	c.exits(0, "verify")
	c.kubeletsAreMet(t)
}

// takesAnUnheardKeyBack: no API server has heard of the next encryption key yet, and none is waited for.
func (c *controlPlane) takesAnUnheardKeyBack(t *testing.T) {
	c.killedAt(t, kill{1, "apply all", plan.PhaseBegin}, stagesOf("encryption-key")[0])
	if got := c.exits(0, "rotate", "encryption-key", "--undo"); !strings.Contains(got.out, "now: no rotation is under way") {
		t.Errorf("what was cut off is not taken back:\n%s", got.out)
	}
}

// kubeletsAreMet holds that no API server turns away who first needs a kubelet: it has shown its new certificate already.
func (c *controlPlane) kubeletsAreMet(t *testing.T) {
	t.Helper()
	config, err := pki.Open(artifact.OpenWorkDir(c.work), c.spec).ClientTLS(pki.SuperAdmin)
	must(t, err)
	for _, n := range c.masters() {
		if err := controlplane.MeetKubelet(t.Context(), n, config, (&net.Dialer{}).DialContext, "kworker1"); err != nil {
			t.Error(err)
		}
	}
}

// exchangesWhomPodsTrust is for the authority of kubelets, pods and people: by the same command again and again, each time with clients that have
// what it has handed out before. Who would be cut off is named first.
func (c *controlPlane) exchangesWhomPodsTrust(t *testing.T, rows *tabwriter.Writer) {
	m, dead := c.machines, keepAdmin(t, c)
	c.kubectl("super-admin", "create", "deployment", "web", "--image=lab.local/web:1", "--replicas=2")
	c.kubectl("super-admin", "rollout", "status", "deployment", "web", "--timeout=60s")
	var took time.Duration
	rotate := func(code int, words ...string) (got result) {
		words = append([]string{"rotate", "ca", "kubernetes"}, words...)
		c.unnoticed(t, strings.Join(words, " "), enoughRequests/3+1, nil, rows, func() {
			began := time.Now()
			got = m.exits(code, words...)
			took += time.Since(began)
		})
		return got
	}
	refused := func(stage, want string) {
		if got := m.exits(1, "rotate", "ca", "kubernetes", "--stage", stage); !strings.Contains(got.errors, want) {
			t.Errorf("before %s it does not name %q:\n%s", stage, want, got.errors)
		}
	}
	const peoples = "/root/.kube/config"
	m.ssh("kmaster2", "mkdir -p /root/.kube")
	bring := func() {
		text, err := m.readFile("kubeconfig/admin.kubeconfig")
		must(t, err)
		m.put("kmaster2", peoples, []byte(text))
	}
	bring()
	if got, next := rotate(0), "promote comes next: who uses the API needs the kubeconfig/ of after prepare"; !strings.Contains(got.out, next) {
		t.Errorf("it does not say %q:\n%s", next, got.out)
	}
	refused("promote", "kmaster2: "+peoples)
	bring()
	if got := rotate(1, "--stage", "promote"); !strings.Contains(got.errors, "Deployment default/web") || !strings.Contains(got.errors, "--restart-workloads") {
		t.Errorf("pods with the old root are not named:\n%s", got.errors)
	}
	rotate(0, "--stage", "promote", "--restart-workloads")
	refused("finish", "kmaster2: "+peoples)
	bring()
	rotate(0, "--stage", "finish")
	m.ssh("kmaster2", "rm "+peoples)
	measured.add(t, "all stages of `rotate ca kubernetes` under load, and one that was refused, took", took.Round(time.Second).String())
	c.exits(0, "verify")
	dead(t)
	c.kubectl("admin", "rollout", "status", "deployment", "web", "--timeout=60s")
}

// TestRotationsWhereKubeletsAsk exchanges the authority under kubelets whose certificates nobody delivers: each asks for others while both
// authorities are accepted, also on the way back.
func TestRotationsWhereKubeletsAsk(t *testing.T) {
	m := withKubeletsThatAsk(t)
	up := m.exits(0, "up")
	c := &controlPlane{rehearsal: m.rehearsal}
	for _, stage := range []struct {
		words []string
		// anew: kubelets ask.
		anew bool
	}{
		{[]string{"--stage", "prepare"}, false}, {[]string{"--stage", "promote", "--restart-workloads"}, true}, {[]string{"--undo"}, true},
		{[]string{"--stage", "promote"}, true}, {[]string{"--stage", "finish"}, false},
	} {
		asked := 0
		for _, change := range c.json(0, append([]string{"rotate", "ca", "kubernetes"}, stage.words...)...).Changes {
			if change.Action == "retire" {
				asked++
			}
		}
		if want := len(c.spec.Kubelets()); stage.anew && asked != want || !stage.anew && asked > 0 {
			t.Errorf("%v: %d of %d kubelets ask", stage.words, asked, want)
		}
		nodesAreReady(t, c)
		logsAreRead(t, c)
		secondUpChangesNothing(t, c)
	}
	noTokenIsLeft(t, m, c, up)
}
