//go:build e2e

package test

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"

	"hardway/plan"
)

// killedIn runs hardway and kills it as soon as it has said so many times that it is in a phase of a step. It reports whether it came
// to that.
func (r *rehearsal) killedIn(times int, step, phase string, args ...string) bool {
	r.t.Helper()
	run := exec.CommandContext(r.t.Context(), hardwayBinary, append(args, "--progress", "json")...)
	run.Dir, run.Env = r.work, append(os.Environ(), "HOME="+r.work, "SSH_AUTH_SOCK=")
	events, err := run.StderrPipe()
	must(r.t, err)
	must(r.t, run.Start())
	defer func() { _ = run.Wait() }()
	var last string
	for lines := bufio.NewScanner(events); lines.Scan(); {
		var e plan.Event
		last = lines.Text()
		if json.Unmarshal(lines.Bytes(), &e) != nil || e.Step != step || e.Phase != phase {
			continue
		}
		if times--; times == 0 {
			must(r.t, run.Process.Kill())
			return true
		}
	}
	r.t.Logf("%v ended by itself, with %s", args, last)
	return false
}
