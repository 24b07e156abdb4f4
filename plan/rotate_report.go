package plan

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"hardway/cluster"
	"hardway/rollout"
	"hardway/rotate"
)

// seconds is as exactly as stages are timed for people.
const seconds = 100 * time.Millisecond

// runbook plays what a run is to go through on a model of the cluster: that is what it reports. An order in which somebody would be refused is
// an error.
func (e *Env) runbook(t rotate.Thing, turns []turn, undone bool) (Report, error) {
	play, steps := rotate.Play, t.Steps
	if undone {
		steps = t.Back
		play = func(spec *cluster.Spec, t rotate.Thing, hosts []rotate.Host) ([]rotate.Line, []string) {
			return rotate.PlayBack(spec, t, hosts, turns[0].stage)
		}
	}
	lines, broken := play(e.Spec, t, rotate.Hosts(e.Spec))
	if len(broken) > 0 {
		return Report{}, unsafeOrder(t, broken)
	}
	return runbookReport(steps, lines, turns, undone), nil
}

// runbookReport is the runbook as it was proven, as far as it is still to be gone through.
func runbookReport(steps []rotate.Step, lines []rotate.Line, turns []turn, undone bool) Report {
	report := Report{Table: Table{Header: []string{"STEP", "STAGE", "HOST", "WHAT HAPPENS"}}}
	ahead := func(stage rotate.Stage) bool {
		return slices.ContainsFunc(turns, func(t turn) bool { return t.stage == stage })
	}
	for i, step := range steps {
		if !ahead(step.Stage) {
			continue
		}
		says := strings.ReplaceAll(step.Says, "`", "")
		report.Table.Rows = append(report.Table.Rows, []string{fmt.Sprint(i + 1), stageWords(step.Stage, undone), "", says})
		for _, l := range lines {
			if l.Step == i+1 {
				report.Table.Rows = append(report.Table.Rows, []string{"", "", l.Host, lineWords(l)})
				report.Items = append(report.Items, l)
				report.Changes = append(report.Changes, lineChanges(l, says)...)
			}
		}
	}
	return report
}

// lineChanges is what a step changes on one host, and the units that begin anew for it.
func lineChanges(l rotate.Line, why string) []Change {
	var changes []Change
	for _, file := range l.Files {
		changes = append(changes, Change{l.Host, file, string(rollout.Update), why})
	}
	for _, u := range l.Units {
		switch {
		case u.Restarts():
			changes = append(changes, Change{l.Host, u.Name, string(rollout.RestartUnit), why})
		case u.Reloads():
			changes = append(changes, Change{l.Host, u.Name, string(rollout.ReloadUnit), why})
		}
	}
	return changes
}

// lineWords is what changes on one host, and what its units do about it.
func lineWords(l rotate.Line) string { return fileWords(l.Files) + "; " + unitWords(l.Units) }

// fileWords names files that change, where they are few enough to be read.
func fileWords(files []string) string {
	if len(files) > 2 {
		return cluster.Count(len(files), "file") + " change"
	}
	var names []string
	for _, f := range files {
		names = append(names, path.Base(f))
	}
	return "new " + strings.Join(names, " and ")
}

// unitWords is what units do about changed files.
func unitWords(units []rotate.Unit) string {
	var out []string
	for _, kind := range []struct {
		says string
		is   func(rotate.Unit) bool
	}{
		{"restarts", rotate.Unit.Restarts}, {"reloads", rotate.Unit.Reloads},
		{"reads it by itself", func(u rotate.Unit) bool { return !u.Restarts() && !u.Reloads() }},
	} {
		var names []string
		for _, u := range units {
			if kind.is(u) {
				names = append(names, strings.TrimSuffix(u.Name, ".service"))
			}
		}
		if len(names) > 0 {
			out = append(out, kind.says+": "+strings.Join(names, ", "))
		}
	}
	return strings.Join(out, "; ")
}

// RunbookTables is every runbook for people to read: as it is proven for this cluster, with what units do on its hosts.
func RunbookTables(spec *cluster.Spec) string {
	var b strings.Builder
	for _, t := range rotate.Things() {
		lines, _ := rotate.Play(spec, t, rotate.Hosts(spec))
		fmt.Fprintf(&b, "### `hardway %s`\n\n| | stage | what is done | on hosts |\n|---|---|---|---|\n", t.Command())
		for i, step := range t.Steps {
			var does []string
			for _, l := range lines {
				if words := unitWords(l.Units); l.Step == i+1 && !slices.Contains(does, words) {
					does = append(does, words)
				}
			}
			fmt.Fprintf(&b, "| %d | %s | %s | %s |\n", i+1, step.Stage, step.Says, strings.Join(does, "<br>"))
		}
		b.WriteString("\n")
	}
	return b.String()
}
