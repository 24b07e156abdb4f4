package plan

import (
	"context"
	"errors"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"hardway/artifact"
	"hardway/byhand"
	"hardway/cluster"
	"hardway/kubeconfig"
	"hardway/manifests"
	"hardway/pki"
	"hardway/remote"
	"hardway/render"
	"hardway/rollout"
	"hardway/worker"
)

// RotateCerts makes certificates anew that end soon, or those that are named, and has everybody serve them.
func RotateCerts(e *Env, renewal pki.Renewal) Step {
	return Step{
		Path: []string{"rotate", "certs"}, Summary: "renew certificates that end soon, with new keys, and have them served",
		Why: "An expired certificate is an outage with a date. What is due is made anew, delivered one host at a time, and " +
			"compared with what servers then show. Components read it by themselves, so nothing restarts. With nothing due nothing is written: " +
			"this is for schedules.",
		Whole: "what is renewed is delivered to every host that holds it, but for workers that are away; " +
			"`hardway rotate certs NODE/NAME` renews single certificates",
		ByHand: byhand.RotateCerts,
		Plan:   func(ctx context.Context) (Action, error) { return e.planCerts(ctx, renewal) },
	}
}

// Renewable is an error where a renewal cannot be what was typed.
func Renewable(e *Env, renewal pki.Renewal) error {
	for _, row := range pki.Authorities() {
		if slices.Contains(renewal.Names, row.Name) {
			return cluster.Problems{{Subject: row.Name, Message: "is an authority, which a cluster forgets in stages", Hint: "hardway rotate ca " + row.Name}}
		}
	}
	if unknown := renewal.Unknown(e.Spec); len(unknown) > 0 {
		return cluster.Problems{{Subject: strings.Join(unknown, " "), Message: "no certificate of the cluster has this name", Hint: "see `hardway pki list`; one of a node is NODE/NAME"}}
	}
	return nil
}

func (e *Env) planCerts(ctx context.Context, renewal pki.Renewal) (Action, error) {
	away := e.away(ctx)
	defer e.leaveOut(away)()
	action, err := e.planRenewal(ctx, renewal)
	left := append(action.Report.Problems, away...)
	action.Report.Problems = left
	if do := action.Do; do != nil {
		action.Do = func(ctx context.Context) (Report, error) {
			defer e.leaveOut(away)()
			report, err := do(ctx)
			report.Problems = append(report.Problems, left...)
			return report, err
		}
	}
	return action, err
}

// away is a problem for each worker that cannot be reached, or whose kubelet is stopped. No other host waits for what it holds: it gets that from the first run that
// finds it again.
func (e *Env) away(ctx context.Context) cluster.Problems {
	workers := slices.DeleteFunc(slices.Clone(e.Spec.Hosts), cluster.Node.Carries)
	found := make([]cluster.Problems, len(workers))
	_ = remote.ForIndex(ctx, len(workers), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		if tree, _, _ := artifact.LoadTree(e.Work, workers[i].Name); len(tree.Files) == 0 {
			return nil // it has never been given anything
		}
		conn, err := e.connect(ctx, workers[i])
		if err != nil {
			why := cluster.ProblemsOf(err)[0]
			if _, silent := errors.AsType[net.Error](err); silent {
				why.Hint += "; " + goneForGood(workers[i].Name)
			}
			found[i] = cluster.Problems{{Host: workers[i].Name, Message: "was left out, for it cannot be reached: " + why.Message,
				Hint: "the next run brings it what it lacks; " + why.Hint}}
			return nil
		}
		// Somebody has stopped it: starting it again is not for a renewal to decide.
		state, err := conn.Look(ctx, remote.Query{Units: []string{worker.KubeletUnit}})
		if err == nil && !state.Units[worker.KubeletUnit].Running() {
			found[i] = cluster.Problems{{Host: workers[i].Name, Subject: worker.KubeletUnit, Message: "does not run, so the host was left out",
				Hint: "start it when the host is to work again: the next run brings it what it lacks"}}
		}
		return nil
	})
	return slices.Concat(found...)
}

// leaveOut limits the run to the other hosts, until it is taken back.
func (e *Env) leaveOut(away cluster.Problems) (again func()) {
	if len(away) == 0 {
		return func() {}
	}
	there := slices.DeleteFunc(cluster.Names(e.Spec.Hosts), func(name string) bool {
		return !e.chosen(name) || slices.ContainsFunc(away, func(p cluster.Problem) bool { return p.Host == name })
	})
	return e.limit(there)
}

func nothingDue(renewal pki.Renewal) string {
	if renewal.Within == 0 {
		return "nothing is due"
	}
	return "nothing is due: no certificate ends within " + span(renewal.Within)
}

func (e *Env) planRenewal(ctx context.Context, renewal pki.Renewal) (Action, error) {
	decisions, err := e.store().PlanWith(e.Now(), pki.Options{Renew: &renewal})
	if err != nil {
		return Action{}, err
	}
	unsigned := pki.Unsigned(decisions)
	decisions = slices.DeleteFunc(decisions, func(d pki.Decision) bool { return !d.Changes() })
	issue := e.certificates(e.store(), decisions)
	left, err := e.backlog(ctx) // with something due, a host that cannot be asked is an error when that is brought to it
	copies := e.uncopied()
	if issue.Do == nil {
		behind := left.cutOff || len(left.late)+len(copies) > 0
		if err == nil && !behind {
			behind, err = e.unapplied(ctx)
		}
		if err != nil {
			return Action{Report: Report{Problems: unsigned}}, err
		}
		if !behind {
			report, err := e.nothingToBring(ctx, renewal, unsigned)
			return Action{Report: report, Locked: left.locked}, err
		}
		issue.Report.Notes = []string{"certificates that were renewed before have not come to everybody"}
		issue.Do = func(context.Context) (Report, error) { return Report{}, nil }
	}
	b, err := e.begun()
	if err == nil && b != nil {
		err = b.first("rotate certs")
	}
	compared := false
	if err == nil {
		compared, err = e.refuseOtherChanges(ctx)
	}
	if err == nil {
		err = e.refuseEarly(ctx)
	}
	if err != nil {
		return Action{}, err
	}
	issue.Report.Problems = unsigned
	e.deliveryRows(&issue.Report, e.renews(renewed{late: left.late, copies: copies}, decisions))
	return Action{Report: issue.Report, Do: func(ctx context.Context) (Report, error) {
		total, err := issue.Do(ctx)
		if err == nil {
			err = e.bring(ctx, &total, compared)
		}
		return total, err
	}}, nil
}

// nothingToBring is the report of a run that finds every file as it should be. That all is well it says only where servers show so.
func (e *Env) nothingToBring(ctx context.Context, renewal pki.Renewal, unsigned cluster.Problems) (Report, error) {
	unreloaded, err := e.unreloaded(ctx)
	if problems := slices.Concat(unsigned, unreloaded); err != nil || len(problems) > 0 {
		return Report{Problems: problems}, err
	}
	return Report{Notes: []string{nothingDue(renewal)}}, nil
}

// bring has everybody use what was renewed. compared: the rest of the spec has been held against the hosts.
func (e *Env) bring(ctx context.Context, total *Report, compared bool) error {
	// Not `pki all`: it does more than renew, as to lay the keys of authorities otherwise after an edit of the spec.
	err := e.deliver(ctx, total, []string{"encryption-config", "render all"})
	if err == nil && !compared {
		err = e.refuseUnapplied(ctx)
	}
	if err == nil {
		err = e.deliver(ctx, total, []string{applyAll})
	}
	if err == nil {
		e.meetKubelets(ctx)
	}
	for _, s := range []Step{e.copyRenewed(), e.applyRenewed()} {
		if err == nil {
			var report Report
			report, err = e.Execute(ctx, s, false)
			total.Changes, total.Problems = append(total.Changes, report.Changes...), append(total.Problems, report.Problems...)
		}
	}
	if err == nil {
		err = e.awaitAddOns(ctx)
	}
	if err != nil {
		return err
	}
	unreloaded, err := e.unreloaded(ctx)
	total.Problems = append(total.Problems, unreloaded...)
	return err
}

// copyRenewed is `kubeconfig all` where a file that is not ours to replace keeps nothing else from being renewed: somebody may have added a
// context of his own. Hosts have theirs from `render all`.
func (e *Env) copyRenewed() Step {
	s := e.kubeconfig("all", "")
	s.Plan = func(context.Context) (Action, error) {
		p, err := kubeconfig.Plan(e.Work, e.Spec, e.chosen)
		return e.local(p, cluster.ProblemsOf(err)...), nil
	}
	return s
}

// applyRenewed is `apply manifests` for add-ons that have certificates: what others have changed of the rest is not for a schedule to undo.
func (e *Env) applyRenewed() Step {
	s := e.applyManifests()
	s.Plan = func(ctx context.Context) (Action, error) {
		return e.planObjects(ctx, func(c manifests.Change) bool {
			return slices.ContainsFunc(manifests.Sets, func(s manifests.Set) bool { return s.Name == c.Object.Set() && len(s.Certificates(e.Spec)) > 0 })
		})
	}
	return s
}

// span is a time as a person would say it.
func span(d time.Duration) string {
	const day = 24 * time.Hour
	if d >= 2*day {
		return cluster.Count(int(d/day), "day")
	}
	return d.String()
}

// refuseOtherChanges is for edits of cluster.yaml that nobody has applied: they would go out at night, under the name of a renewal. Where
// trees are to change for certificates already, hosts can be compared only when that is rendered.
func (e *Env) refuseOtherChanges(ctx context.Context) (compared bool, err error) {
	render, err := e.planRender(rendering{render.Components, true})
	if err != nil {
		return false, err
	}
	if changes := render.Report.Changes; len(changes) > 0 {
		return false, e.refuseAllBut(changes)
	}
	return true, e.refuseUnapplied(ctx)
}

// refuseUnapplied is the same for what is rendered and stands on no host yet, as in the middle of an upgrade.
func (e *Env) refuseUnapplied(ctx context.Context) error {
	apply, err := e.planApply(ctx, "apply all", everyComponent())
	e.looks.forget()
	if err != nil {
		return err
	}
	return e.refuseAllBut(apply.Report.Changes)
}

// refuseAllBut wants changes to be of certificates.
func (e *Env) refuseAllBut(changes []Change) error {
	for _, c := range changes {
		if !ofCertificates(e.Spec, c) {
			return cluster.Problems{{
				Host: c.Host, Subject: c.Subject, Message: "would change besides, and not for a certificate: " + c.Reason,
				Hint: "look at `hardway diff`, run `hardway up`, then renew certificates",
			}}
		}
	}
	return nil
}

// ofCertificates reports whether a change is one that a renewal brings: of the pair itself, of a tree's manifest, of an add-on that has
// one. What a run has left that was cut off is nobody's edit, nor is a kubelet that waits for its certificate.
func ofCertificates(spec *cluster.Spec, c Change) bool {
	left := c.Action == string(rollout.Delete) && path.Base(c.Subject) == path.Base(remote.StagingDir("/"))
	if left || slices.Contains([]string{string(rollout.Finish), string(rollout.Admit), string(rollout.Undrain)}, c.Action) {
		return true
	}
	return slices.Contains([]string{".crt", ".key"}, path.Ext(c.Subject)) || path.Base(c.Subject) == artifact.ManifestName ||
		slices.ContainsFunc(manifests.Sets, func(s manifests.Set) bool { return s.File() == c.Subject && len(s.Certificates(spec)) > 0 })
}
