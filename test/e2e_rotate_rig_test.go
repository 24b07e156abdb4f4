//go:build e2e

package test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"hardway/cluster"
	"hardway/plan"
	"hardway/rotate"
	"hardway/test/load"
)

// rotated is a rotation with its stages as they are typed, and how what was made before it is proven dead.
type rotated struct {
	name   string
	stages [][]string
	// keep takes something of before along; dead holds, when all is done, that nobody takes it any more.
	keep func(t *testing.T, c *controlPlane) (dead func(t *testing.T))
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

// everywhere is where each step of a stage begins, the middle of its delivery, and where its last step has ended.
var everywhere = boundaries(rotate.Delivery)

// boundaries is those moments for any steps.
func boundaries(steps []string) []kill {
	var out []kill
	for _, step := range steps {
		if out = append(out, kill{1, step, plan.PhaseBegin}); step == inDelivery.step {
			out = append(out, inDelivery)
		}
	}
	return append(out, kill{1, steps[len(steps)-1], plan.PhaseEnd})
}

func stagesOf(words ...string) [][]string {
	var out [][]string
	for _, stage := range []string{"prepare", "promote", "finish"} {
		out = append(out, slices.Concat([]string{"rotate"}, words, []string{"--stage", stage}))
	}
	return out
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

// killedAt runs hardway until that moment, to which it has to come.
func (c *controlPlane) killedAt(t *testing.T, k kill, words []string) {
	t.Helper()
	if !c.killedIn(k.times, k.step, k.phase, words...) {
		t.Errorf("%v was never in %s", words, k)
	}
}

// rotates takes each stage under load, killed everywhere before it may come to its end.
func (c *controlPlane) rotates(t *testing.T, r rotated, rows *tabwriter.Writer) {
	dead := r.keep(t, c)
	for i, stage := range r.stages {
		// People get new kubeconfigs between stages, and so do the clients of the load.
		c.unnoticed(t, strings.Join(stage, " "), enoughRequests/len(r.stages)+1, everywhere, rows, func() {
			for _, k := range everywhere {
				c.killedAt(t, k, stage)
			}
			if i == len(r.stages)-1 && r.finishedBy != nil {
				stage = r.finishedBy
			}
			c.exits(0, stage...)
		})
	}
	measured.add(t, "each stage of `"+r.name+"` was killed, and run again, at", lines(everywhere))
	c.exits(0, "verify")
	dead(t)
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
