package rollout_test

import (
	"os"
	"path/filepath"
	"testing"

	"hardway/artifact"
	"hardway/pki"
	"hardway/remote"
	"hardway/rollout"
	"hardway/test/sample"
)

const (
	sleeper     = "[Service]\nExecStart=/opt/sleep 1000\nExecReload=/bin/true\n"
	sleeperUnit = "sleeper.service"
	sleeperPath = artifact.UnitDir + "/" + sleeperUnit
)

// A run that dies between replacing a file and telling the unit that reads it leaves that to the next run.
func TestAReloadThatWasNotMadeIsOwed(t *testing.T) {
	isOwed(t, artifact.Reload, rollout.ReloadUnit, func(string, string) {})
}

// Whoever has edited a file on a host may have restarted the unit on that: its environment says what it said before.
func TestARestartOnAnEditedFileIsOwed(t *testing.T) {
	isOwed(t, artifact.Restart, rollout.RestartUnit, func(file, config string) { must(t, os.WriteFile(file, []byte(config), 0o644)) })
}

// Nobody tells a unit of an authority that is trusted no longer: it looks by itself. One whom the bundle on the host lacked it may not know, also
// where it runs on the right inputs.
func TestARestartIsForWhomABundleLacks(t *testing.T) {
	s := withSleeper(t)
	const file = "/etc/app/ca.crt"
	authority := func() string {
		t.Helper()
		bundle, err := sample.PKI(t, sample.Spec(t)).Bundle(pki.Kubernetes)
		must(t, err)
		return string(bundle)
	}
	one, other := authority(), authority()
	want := func(bundle string) rollout.Want {
		w := s.want(map[string]string{sleeperPath: sleeper, file: bundle})
		w.Reads = []artifact.Read{{Unit: sleeperUnit, Path: file, Use: artifact.VerifiesServers, Peer: "clients", Effect: artifact.RestartForTrust}}
		return w
	}
	must(t, s.roll(s.compare(want(one+other)), rollout.Start))
	c := s.compare(want(other))
	if _, restarts := c.Unit(rollout.RestartUnit); restarts || !c.Delivers() {
		t.Errorf("one is gone: delivers %v, restarts %v", c.Delivers(), restarts)
	}
	must(t, os.WriteFile(filepath.Join(s.root, file), []byte(one), 0o644))
	if _, restarts := s.compare(want(one + other)).Unit(rollout.RestartUnit); !restarts {
		t.Error("somebody has taken one off on the host, and the unit is left to that")
	}
}

// withSleeper is a host with a program for a unit that does nothing.
func withSleeper(t *testing.T) *site {
	t.Helper()
	s := newSite(t)
	program, err := os.ReadFile("/bin/sleep")
	must(t, err)
	must(t, os.Mkdir(filepath.Join(s.root, "opt"), 0o755))
	must(t, os.WriteFile(filepath.Join(s.root, "opt/sleep"), program, 0o755))
	return s
}

// roll delivers a change, and then does something to the unit, where verb says so.
func (s *site) roll(c rollout.Change, verb rollout.Verb) error {
	host := rollout.Host{Conn: s.conn, Change: c, Components: c.Components()}
	moves := []rollout.Move{{Verb: rollout.Commit, Hosts: []string{"h1"}}}
	if verb != "" {
		moves = append(moves, rollout.Move{Verb: verb, Hosts: []string{"h1"}, What: sleeperUnit})
	}
	r := rollout.Roller{Parallel: 1, Conns: map[string]remote.Changer{"h1": s.conn}, Tell: func(string, string, string) {}}
	_, err := r.Run(s.t.Context(), rollout.Roll{Batch: rollout.Batch{host}, Turns: []rollout.Turn{{Moves: moves}}})
	return err
}

// isOwed holds it of files that change from the second time on: by what is wanted, or, where edit does something, on the host.
func isOwed(t *testing.T, effect artifact.Effect, verb rollout.Verb, edit func(file, config string)) {
	t.Helper()
	s := withSleeper(t)
	want := func(config string) rollout.Want {
		w := s.want(map[string]string{sleeperPath: sleeper, "/etc/app/config": config})
		w.Reads = []artifact.Read{{Unit: sleeperUnit, Path: "/etc/app/config", Use: artifact.Configures, Effect: effect}}
		return w
	}
	must(t, s.roll(s.compare(want("one")), rollout.Start))
	next := func(config string) rollout.Change {
		t.Helper()
		c := s.compare(want(config))
		if u, told := c.Unit(verb); !told {
			t.Errorf("%s: the unit is not told, but %v", config, c.Units)
		} else {
			t.Log(u.Reason)
		}
		return c
	}
	edit(filepath.Join(s.root, "/etc/app/config"), "of somebody else")
	must(t, s.roll(next("two"), "")) // dies before it has told the unit
	must(t, s.roll(next("two"), verb))
	if _, again := s.compare(want("two")).Unit(verb); again {
		t.Error("it is told once more")
	}
	if left, _ := filepath.Glob(filepath.Join(s.root, "run/hardway-*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	if _, err := os.Stat(filepath.Join(s.root, "run/.hardway-stage")); !os.IsNotExist(err) {
		t.Errorf("what it was staged in is left: %v", err)
	}
}
