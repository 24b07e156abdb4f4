package rollout

import (
	"context"
	"slices"

	"hardway/artifact"
	"hardway/pki"
	"hardway/remote"
)

// A unit that reads files again only when it is told to does not show on what it runs: its environment is the same before and
// after. Nor does one that was started by hand on files that somebody had edited. So what it is owed stands on the host, from before the
// first of those files is replaced until it was told. Whoever dies in between leaves it to the next run. It stands below /run: a unit that
// starts after a boot reads everything anyway.

// owedPath is what stands while a unit is owed a reload, or a restart. It takes no directory that would be left.
func owedPath(unit string, verb Verb) string { return "/run/hardway-" + unit + "." + string(verb) }

func owed(unit, component string, verb Verb) artifact.File {
	return artifact.File{
		Path: owedPath(unit, verb), Mode: 0o644, Component: component,
		Content: artifact.Bytes([]byte("files were replaced that " + unit + " reads on a " + string(verb) + ", and there was none yet\n")),
	}
}

// owes is by what verb a unit reads a file again.
var owes = map[artifact.Effect]Verb{artifact.Reload: ReloadUnit, artifact.Restart: RestartUnit}

// owable is what may stand for the host's units.
func (w Want) owable() []artifact.File {
	var files []artifact.File
	for _, f := range w.Files {
		unit, ok := artifact.UnitOf(f.Path)
		if !ok {
			continue
		}
		for _, r := range w.Reads {
			verb, told := owes[r.Effect]
			known := func(o artifact.File) bool { return o.Path == owedPath(unit, verb) }
			if told && r.Unit == unit && !slices.ContainsFunc(files, known) {
				files = append(files, owed(unit, f.Component, verb))
			}
		}
	}
	return files
}

// isOwed reports whether a run died before it told the unit.
func (c Change) isOwed(unit string, verb Verb) bool {
	return c.State.Paths[owedPath(unit, verb)].Exists
}

// misled is a file that the unit reads only at its start, and that was another one on the host than its inputs say: whoever changed it may
// have started the unit on that since. Where a rollback takes a delivery back that the unit has not come to run on, it runs on what comes back.
func (c Change) misled(unit string) (path string, found bool) {
	wanted, err := wantedInputs(c.want.Files, unit)
	if seen := c.State.Units[unit]; err != nil || c.want.undoes || c.want.back && c.definitionChange(unit) != "" || !seen.Running() || seen.Inputs != wanted {
		return "", false
	}
	i := slices.IndexFunc(c.want.Reads, func(r artifact.Read) bool { return r.Unit == unit && c.isAnew(r) && c.State.Paths[r.Path].Exists })
	if i < 0 {
		return "", false
	}
	return c.want.Reads[i].Path, true
}

// isAnew reports whether what a file holds changes so that its unit has to begin anew for it.
func (c Change) isAnew(r artifact.Read) bool {
	changes := func(f FileChange) bool { return f.Path == r.Path && f.Verb != Correct }
	return r.Effect == artifact.Restart && slices.ContainsFunc(c.Files, changes) || r.Effect == artifact.RestartForTrust && slices.Contains(c.short, r.Path)
}

// addShort reads the trust bundles that change, where it counts whom they lack.
func (c *Change) addShort(ctx context.Context, host remote.Looker) error {
	for _, f := range c.Files {
		counts := func(r artifact.Read) bool { return r.Path == f.Path && r.Effect == artifact.RestartForTrust }
		if f.Verb != Update || !slices.ContainsFunc(c.want.Reads, counts) {
			continue
		}
		stands, err := host.ReadFile(ctx, f.Path)
		if err != nil {
			return err
		}
		data, err := artifact.ReadAll(f.File.Content)
		if err != nil {
			return err
		}
		wanted, _ := pki.Accepted(data) // what is put back may be damaged: nobody is to be trusted by that
		has, _ := pki.Accepted(stands)  // one that somebody has damaged lacks everybody
		if len(without(wanted, has)) > 0 {
			c.short = append(c.short, f.Path)
		}
	}
	return nil
}

// owe writes down which units will have to be told of what is about to be replaced.
func (h Ready) owe(ctx context.Context) error {
	var files []artifact.File
	for _, u := range h.Units() {
		_, misled := h.Change.misled(u.Unit)
		if (u.Verb == ReloadUnit || u.Verb == RestartUnit && misled) && !h.Change.isOwed(u.Unit, u.Verb) {
			files = append(files, owed(u.Unit, "", u.Verb))
		}
	}
	if len(files) == 0 {
		return nil
	}
	return remote.Put(ctx, h.Conn, files...)
}

// settle takes off what a unit was owed that has read everything now.
func (r rolling) settle(ctx context.Context, m Move, host string) error {
	h, ok := r.ready[host]
	if !ok {
		return nil
	}
	var paid []string
	if _, reloads := h.unit(m.What, ReloadUnit); reloads || h.Change.isOwed(m.What, ReloadUnit) {
		paid = append(paid, owedPath(m.What, ReloadUnit))
	}
	if _, misled := h.Change.misled(m.What); misled || h.Change.isOwed(m.What, RestartUnit) {
		paid = append(paid, owedPath(m.What, RestartUnit))
	}
	if len(paid) == 0 {
		return nil
	}
	return r.Conns[host].Do(ctx, remote.Remove(paid...))
}
