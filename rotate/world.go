package rotate

import (
	"fmt"
	"slices"

	"hardway/artifact"
	"hardway/cluster"
)

// generations is a set of the two that there are while something is rotated.
type generations uint8

const (
	old generations = 1 << iota
	next
	both = old | next
)

func (g generations) String() string {
	return map[generations]string{old: "the old one", next: "the next one", both: "both"}[g]
}

// fact is what one unit makes of one file.
type fact struct {
	host string
	artifact.Read
	accepts bool
	// stands is what the file says. acts is what the unit acts by: of what it makes things with, all that it may still use; of what
	// it accepts, only those that it accepts for certain.
	stands, acts generations
}

// world is a cluster in the middle of a rotation.
type world struct {
	hosts []string
	facts []*fact
	// to is whose turn it is: the next one's, or the old one's on the way back.
	to generations
	// signs is what makes things now, around is whose things somebody may still have that is no unit of a host.
	signs, around generations
	// published is whom the work directory says to trust, told whom those do who are no unit of a host.
	published, told generations
	awaits          bool
}

// worldOf is a cluster before a rotation.
func worldOf(spec *cluster.Spec, t Thing, hosts []Host) *world {
	w := &world{to: next, signs: old, around: old, published: old, told: old, awaits: t.Awaits}
	uses := t.uses(spec)
	for _, h := range hosts {
		w.hosts = append(w.hosts, h.Name)
		for _, f := range h.Files {
			for _, r := range h.Reads {
				if r.Path != f.Path || f.Source == "" {
					continue
				}
				if f.Source == t.Accepts {
					w.facts = append(w.facts, &fact{host: h.Name, Read: r, accepts: true, stands: old, acts: old})
				}
				if uses[f.Source] {
					w.facts = append(w.facts, &fact{host: h.Name, Read: r, stands: old, acts: old})
				}
			}
		}
	}
	return w
}

// target is what a file says after a step, where it is the turn of to.
func (f *fact) target(does Does, to generations) generations {
	switch {
	case f.accepts && does == Trust:
		return both
	case f.accepts && does == Forget, !f.accepts && does == Use:
		return to
	}
	return f.stands
}

// write puts the files of a step onto a host, and gives their paths and what units make of them.
func (w *world) write(host string, does Does) (files []string, units []Unit) {
	for _, f := range w.facts {
		to := f.target(does, w.to)
		if f.host != host || f.stands == to {
			continue
		}
		effect := f.effect(to)
		f.stands = to
		switch effect {
		case artifact.Hot:
			f.acts = to
		case artifact.HotAfterPoll, artifact.HotWhenDialing, artifact.RestartForIssuer:
			f.unsure(to)
		case artifact.Restart, artifact.RestartForTrust, artifact.Reload:
		}
		units = noted(units, f.Unit, effect)
		if !slices.Contains(files, f.Path) {
			files = append(files, f.Path)
		}
	}
	return files, units
}

// effect is what it takes until a unit knows of what the file is to say: whoever restarts for somebody new hears by himself of who is gone.
func (f *fact) effect(to generations) artifact.Effect {
	if f.Effect == artifact.RestartForTrust && last(to) == last(f.stands) {
		return artifact.HotAfterPoll
	}
	return f.Effect
}

// last is the one that stands last in a bundle.
func last(g generations) generations {
	if g&next != 0 {
		return next
	}
	return g
}

// unsure is what a unit acts by that looks at the file again at some time.
func (f *fact) unsure(to generations) {
	if f.accepts {
		f.acts &= to
	} else {
		f.acts |= to
	}
}

// reach is a cluster whose rotation has come to a stage, and was cut off in it: who knows on which host. Each unit may go by what was
// before, or by what that stage has brought, and nobody outside has been told of it.
func (w *world) reach(steps []Step, last Stage) {
	for _, step := range steps {
		cutOff := step.Stage == last
		if !cutOff || step.Does != Tell && step.Does != Renew {
			w.begin(step.Does)
		}
		for _, f := range w.facts {
			if f.stands = f.target(step.Does, w.to); cutOff {
				f.unsure(f.stands)
			} else {
				f.acts = f.stands
			}
		}
	}
}

// again has a unit read everything that it reads.
func (w *world) again(host, unit string) {
	for _, f := range w.facts {
		if f.host == host && f.Unit == unit {
			f.acts = f.stands
		}
	}
}

// broken is who would meet what it does not accept, at this moment.
func (w *world) broken() []string {
	var out []string
	for _, accepts := range w.facts {
		if !accepts.accepts {
			out = append(out, w.refusedOutside(accepts)...)
			continue
		}
		if takes(accepts.Read) && w.around&^accepts.acts != 0 {
			out = append(out, fmt.Sprintf("%s of %s would refuse what %s has made and somebody still has", accepts.Unit, accepts.host, w.around&^accepts.acts))
		}
		for _, uses := range w.facts {
			if !uses.accepts && meet(uses.Read, accepts.Read) && uses.acts&^accepts.acts != 0 {
				out = append(out, fmt.Sprintf("%s of %s would refuse %s of %s", accepts.Unit, accepts.host, uses.Path, uses.host))
			}
		}
	}
	return out
}

// refusedOutside is what people and pods would not take of what a unit serves with.
func (w *world) refusedOutside(f *fact) []string {
	if f.Use == artifact.ServesWith && f.Peer == clients && f.acts&^w.told != 0 {
		return []string{fmt.Sprintf("people and pods would refuse %s of %s", f.Path, f.host)}
	}
	return nil
}

// takes reports whether what one reads decides on what comes from elsewhere: out of the hands of people and pods, or out of etcd.
func takes(r artifact.Read) bool { return r.Peer == clients || r.Use == artifact.Configures }

// clients is the other side where it is no unit of ours.
const clients = "clients"

// meet reports whether what one reads decides on what the other shows.
func meet(uses, accepts artifact.Read) bool {
	for _, pair := range [][2]artifact.Use{
		{artifact.PresentsAsClient, artifact.VerifiesClients}, {artifact.ServesWith, artifact.VerifiesServers},
		{artifact.SignsWith, artifact.VerifiesTokens}, {artifact.Configures, artifact.Configures},
	} {
		if pair == [2]artifact.Use{uses.Use, accepts.Use} {
			return knows(uses.Peer, accepts.Unit) && knows(accepts.Peer, uses.Unit)
		}
	}
	return false
}

func knows(peer, unit string) bool { return peer == unit || peer == clients || peer == "" }
