package rotate

import (
	"fmt"
	"slices"

	"hardway/artifact"
	"hardway/cluster"
)

// Line is what a step does on one host.
type Line struct {
	// Step counts from 1. Neither it nor a stage is there where certificates are merely renewed.
	Step  int   `json:"step,omitempty"`
	Stage Stage `json:"stage,omitempty"`
	// Undo: the stage is taken back.
	Undo bool   `json:"undo,omitempty"`
	Does Does   `json:"does"`
	Host string `json:"host"`
	// Files is what changes there, by path.
	Files []string `json:"files"`
	Units []Unit   `json:"units"`
}

// Unit is what a unit makes of changed files, by the heaviest effect of any.
type Unit struct {
	Name   string          `json:"unit"`
	Effect artifact.Effect `json:"effect"`
}

// Restarts reports whether the unit does.
func (u Unit) Restarts() bool {
	return slices.Index(weight, u.Effect) > slices.Index(weight, artifact.Reload)
}

// Reloads reports whether the unit does no more than that.
func (u Unit) Reloads() bool { return u.Effect == artifact.Reload }

// weight is effects from the lightest on.
var weight = []artifact.Effect{
	artifact.Hot, artifact.HotWhenDialing, artifact.HotAfterPoll, artifact.Reload, artifact.RestartForTrust, artifact.RestartForIssuer, artifact.Restart,
}

// noted is the units with one more effect.
func noted(units []Unit, name string, effect artifact.Effect) []Unit {
	i := slices.IndexFunc(units, func(u Unit) bool { return u.Name == name })
	if i < 0 {
		return append(units, Unit{name, effect})
	}
	if slices.Index(weight, effect) > slices.Index(weight, units[i].Effect) {
		units[i].Effect = effect
	}
	return units
}

// Play goes through a runbook on hosts in the order in which they change. It gives what each step does where, and a sentence for
// each moment in which somebody would be refused; none is what a cluster may be taken through.
func Play(spec *cluster.Spec, t Thing, hosts []Host) (lines []Line, broken []string) {
	return worldOf(spec, t, hosts).play(t.Steps)
}

// PlayBack is the same for the way back from a stage, which is taken back also where it was cut off.
func PlayBack(spec *cluster.Spec, t Thing, hosts []Host, last Stage) (lines []Line, broken []string) {
	w := worldOf(spec, t, hosts)
	taken := slices.DeleteFunc(slices.Clone(t.Steps), func(s Step) bool { return slices.Index(Stages(), s.Stage) > slices.Index(Stages(), last) })
	w.reach(taken, last)
	w.to = old
	return w.play(t.Back)
}

func (w *world) play(steps []Step) (lines []Line, broken []string) {
	see := func(step Step, when string) {
		for _, b := range w.broken() {
			if say := fmt.Sprintf("%s, %s: %s", step.Does, when, b); !slices.Contains(broken, say) {
				broken = append(broken, say)
			}
		}
	}
	for i, step := range steps {
		w.begin(step.Does)
		see(step, "at its beginning")
		for _, host := range w.hosts {
			files, units := w.write(host, step.Does)
			if len(files) == 0 {
				continue
			}
			see(step, "with the files on "+host)
			for _, u := range units {
				if u.Restarts() || u.Reloads() {
					w.again(host, u.Name)
					see(step, "with "+u.Name+" begun anew on "+host)
				}
			}
			lines = append(lines, Line{i + 1, step.Stage, w.to == old, step.Does, host, files, units})
		}
		w.settle()
	}
	return lines, append(broken, w.left()...)
}

// begin is what a step does besides what it puts onto hosts.
func (w *world) begin(does Does) {
	switch does {
	case Trust:
		w.published = both
	case Tell:
		w.told = w.published
	case Use:
		w.signs, w.around = w.to, w.around|w.to
	case Renew:
		w.around = w.signs
	case Forget:
		w.published = w.to
	}
}

// settle is the end of a step: it waits until everybody has looked, or has those dial who look then.
func (w *world) settle() {
	for _, f := range w.facts {
		if w.awaits || f.Effect == artifact.HotWhenDialing {
			f.acts = f.stands
		}
	}
}

// left is what a rotation has not brought to its end.
func (w *world) left() []string {
	var out []string
	for _, f := range w.facts {
		if f.acts != w.to {
			out = append(out, fmt.Sprintf("at the end %s of %s still goes by %s in %s", f.Unit, f.host, f.acts, f.Path))
		}
	}
	return out
}
