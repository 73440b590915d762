package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// withBuilds parses steps for a run with the given releases, which are separated by commas.
func withBuilds(t *testing.T, versions, steps, others string) Scenario {
	t.Helper()
	s, err := Parse(file(steps, others))
	if err != nil {
		t.Fatalf("%s: %v", steps, err)
	}
	for version := range strings.SplitSeq(versions, ",") {
		s.Setup.Builds = append(s.Setup.Builds, Build{Name: version, Version: version})
	}
	s.Setup.QuotaBytes = 8_000_000
	return s
}

// simulated returns the state after a scenario on three members, and its elementary steps. m1 leads at first.
func simulated(t *testing.T, s Scenario) (*State, []Step) {
	t.Helper()
	sim := s.simulate(3, rand.New(rand.NewPCG(1, 0)))
	sim.leader = "m1"
	var all []Step
	for _, step := range s.Steps {
		elementary, err := sim.do(step)
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
		all = append(all, elementary...)
	}
	return sim.state, all
}

func TestUnsupportedChangesOfBuildsAreRejected(t *testing.T) {
	const newFlag = "restart: {members: m1, etcd-flag: [snapshot-catchup-entries=10]}"
	for _, c := range []struct{ builds, steps, part string }{
		{"3.5,3.6", "upgrade: all; upgrade: m1", "already runs the last build"},
		{"3.5,3.6", "upgrade: m1; downgrade: m2", "runs the first build"},
		{"3.5,3.7", "upgrade: m1", "cannot skip a minor version"},
		{"3.5,3.7", "backup: a; restore: a; downgrade: m1", "cannot skip a minor version"},
		{"3.6,3.5", "upgrade: m1", "from the oldest to the newest"},
		{"3.5,3.6,3.7", "upgrade: m1; upgrade: m1", "adjacent minor versions"},
		{"3.5,3.6,3.7", "upgrade: all; upgrade: m1; downgrade: m2", "adjacent minor versions"},
		{"3.5,3.6,3.7", "kill: m3; upgrade: all; upgrade: m1", "may still be 3.5"},
		{"3.4,3.5", "upgrade: all; downgrade: m1", "etcd 3.5 cannot lower"},
		{"3.5,3.6", "upgrade: all; kill: m3; downgrade: m1", "must fall first"},
		{"3.5,3.6", "upgrade: all; request: learner-add; downgrade: m1", "must fall first"},
		{"3.5,3.6", "upgrade: all; downgrade: m1; kill: all; upgrade: m1", "canceled first"},
		{"3.5,3.6", "pause: m1; upgrade: m1", "Heal it first"},
		{"3.5,3.6", "wipe: m3; upgrade: m3", "m3 has lost its data"},
		{"3.6,3.7", "upgrade: all; backup: a; restore: {name: a, etcd: original}", "had risen to 3.7"},
		{"3.6,3.7", "backup: a; upgrade: all; recover: {method: replay, etcd: original}", "had risen to 3.7"},
		{"3.5,3.6", newFlag, "etcd 3.5 does not have the flag"},
		{"3.5,3.6", "upgrade: m1; " + newFlag + "; downgrade: m1", "etcd 3.5 does not have the flag"},
		{"3.5,3.6", "backup: a; upgrade: m1; " + newFlag + "; restore: {name: a, etcd: original}", "etcd 3.5 does not have the flag"},
		{"3.7", "restart: {members: m1, etcd-flag: [quota-backend-bytes=9000000]}; fill-quota", "changed the quota of m1"},
	} {
		expectMistake(t, c.steps, withBuilds(t, c.builds, c.steps, "").Check(3), strings.Count(c.steps, "; ")+2, c.part)
	}
}

func TestBuildsThatMembersGet(t *testing.T) {
	const force = "recover: {method: force-new-cluster, from: m1}"
	for _, c := range []struct{ builds, steps, want string }{
		{"3.6.1,3.6.1", "upgrade: m2", "m1=0 m2=1 m3=0"},
		{"3.5,3.6", "upgrade: m1; upgrade: all", "m1=1 m2=1 m3=1"},
		{"3.5,3.6,3.7", "upgrade: all; upgrade: all; downgrade: all; downgrade: all", "m1=0 m2=0 m3=0"},
		{"3.5,3.6", "kill: m3; upgrade: all; heal: m3; restart: all", "m1=1 m2=1 m3=1"},
		{"3.5,3.6", "upgrade: m1; add: m4; replace: m2", "m1=1 m3=0 m4=1 m2=0"},
		{"3.5,3.6", "remove: m3; upgrade: m1; add: m3", "m1=1 m2=0 m3=1"},
		{"3.5,3.6", "upgrade: [m1, m2]; wipe: m3; recover: replace", "m1=1 m2=1 m3=1"},
		{"3.5.1,3.5.2", "upgrade: [m1, m2]; replace: m3", "m1=1 m2=1 m3=0"},
		{"3.5,3.6", "upgrade: all; downgrade: m1; add: m4", "m1=0 m2=1 m3=1 m4=0"},
		{"3.4,3.5", "upgrade: [m1, m2]; downgrade: all", "m1=0 m2=0 m3=0"},
		{"3.5,3.6", "wipe: m2; upgrade: {members: all, by: replacement}", "m4=1 m5=1 m6=1"},
		{"3.5,3.6", "upgrade: m1; " + force, "m1=1 m2=1 m3=1"},
		{"3.5,3.6", "upgrade: m2; " + force, "m1=0 m2=1 m3=0"},
		{"3.5,3.7", "backup: a; restore: a; add: m4", "m1=1 m2=1 m3=1 m4=1"},
		{"3.6,3.7", "upgrade: [m1, m2]; backup: a; restore: {name: a, etcd: original}; add: m4", "m1=0 m2=0 m3=0 m4=0"},
		{"3.6,3.7", "upgrade: all; downgrade: m1; backup: a; restore: {name: a, etcd: original}", "m1=0 m2=0 m3=0"},
		{"3.5,3.6", "upgrade: all; backup: a; restore: {name: a, etcd: original}", "m1=0 m2=0 m3=0"},
	} {
		state, _ := simulated(t, withBuilds(t, c.builds, c.steps, ""))
		var got []string
		for _, name := range state.Members() {
			got = append(got, fmt.Sprintf("%s=%d", name, state.BuildOf(name)))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s with %s: got %v, want %s", c.steps, c.builds, got, c.want)
		}
	}
}

func TestWhenADowngradeIsEnabled(t *testing.T) {
	const halfway = "upgrade: all; downgrade: m1"
	for steps, want := range map[string]bool{
		"upgrade: [m1, m2]; downgrade: m1":     false,
		halfway:                                true,
		halfway + "; downgrade: all":           false,
		halfway + "; kill: m2; downgrade: all": true,
		halfway + "; upgrade: m1":              false,
		halfway + "; replace: m2":              false,
		halfway + "; backup: a; restore: a":    true,
		halfway + "; backup: a; recover: seed": false,

		halfway + "; backup: a; restore: {name: a, etcd: original}": false,
	} {
		if state, _ := simulated(t, withBuilds(t, "3.6,3.7", steps, "")); state.IsDowngrading() != want {
			t.Errorf("%s: got %t, want %t", steps, !want, want)
		}
	}
}

func TestAnUpgradeIsRepeatedInTheSameOrder(t *testing.T) {
	for steps, want := range map[string]string{
		"upgrade: all": "upgrade: m2; upgrade: m3; upgrade: m1",
		"upgrade: {members: [m1, m2], by: replacement}": "upgrade: {members: m2, by: replacement}; upgrade: {members: m1, by: replacement}",
	} {
		_, elementary := simulated(t, withBuilds(t, "3.5,3.6", steps, ""))
		var got []string
		for _, step := range AsWritten(elementary) {
			got = append(got, step.String())
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s: got %q, want %s", steps, got, want)
		}
	}
}

func TestASuccessorInheritsZoneAndFlags(t *testing.T) {
	const steps = "backup: a; restart: {members: [m2, m3], etcd-flag: [--max-wals=2]}; restart: {members: m3, etcd-flag: []}; " +
		"upgrade: {members: east, by: replacement}; restart: all; restore: a; kill: east"
	s := withBuilds(t, "3.5,3.6", steps, "zones: {east: [m2]}")
	state, _ := simulated(t, s)
	if got := state.Running(); !slices.Equal(got, []string{"m1", "m3"}) || !slices.Equal(s.Successors(3), []string{"m4"}) {
		t.Errorf("got the running members %v and the successors %v; want m4 to be the only member of the zone", got, s.Successors(3))
	}
	if !slices.Equal(state.FlagsOf("m4"), []string{"max-wals=2"}) || len(state.FlagsOf("m3")) > 0 {
		t.Errorf("got the flags %v for m4 and %v for m3", state.FlagsOf("m4"), state.FlagsOf("m3"))
	}
}

func TestALargerQuotaCuresAFullDatabase(t *testing.T) {
	const raise = "fill-quota; restart: {members: all, etcd-flag: [quota-backend-bytes=16000000]}; request: alarm-disarm"
	for steps, want := range map[string]bool{
		raise: false,
		raise + "; restart: {members: m1, etcd-flag: []}": true,
	} {
		if state, _ := simulated(t, withBuilds(t, "3.7", steps, "")); state.RejectsPuts() != want {
			t.Errorf("%s: got %t, want %t", steps, !want, want)
		}
	}
}
