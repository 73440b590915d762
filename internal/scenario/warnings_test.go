package scenario

import (
	"strings"
	"testing"
	"time"
)

// warningsFor returns the warnings for steps in which B stands for the usual bump. A run has three members unless it says otherwise.
func warningsFor(t *testing.T, steps string, run Run) []*Error {
	t.Helper()
	if run.Members == 0 {
		run.Members = 3
	}
	s, err := Parse(file(strings.ReplaceAll(steps, "B", "000000000"), ""))
	if err == nil {
		err = s.Check(run.Members)
	}
	if err != nil {
		t.Fatalf("%s: %v", steps, err)
	}
	return s.Warnings(run)
}

func TestACertainMistakeGetsAWarning(t *testing.T) {
	for _, c := range []struct {
		steps string
		run   Run
		line  int
		part  string
	}{
		{"backup: a; wipe: all", Run{}, 3, "lost their data"},
		{"wipe: leader; damage: m1; kill: all; wipe: all", Run{}, 5, "lost their data"},
		{"damage: quorum", Run{Members: 5}, 2, "lost their data"},
		{"wipe: m1", Run{Members: 2}, 2, "lost their data"},
		{"backup: a; restore: {name: a, members: 1}; damage-log: m1", Run{}, 4, "lost their data"},
		{"backup: a; restore: {name: a, bump: 1B}; restore: {name: a, bump: 1B}", Run{}, 4, "such as 2000000000"},
		{"backup: a; restore: {name: a, bump: 1B}; restore: a; recover: {method: seed, bump: 5000}", Run{}, 5, "bump of 5000"},
		{"backup: a; backup: b; restore: {name: b, bump: 1B}; restore: {name: a, bump: 1B}", Run{}, 5, "backup a"},
		{"backup: a; backup: b; restore: {name: a, bump: 2B}; restore: {name: b, bump: 1B}", Run{}, 5, "backup b"},
		{"backup: a; restore: {name: a, bump: 1B}; backup: b; restore: {name: b, bump: 1B}; restore: {name: a, bump: 2B}", Run{}, 6, "bump"},
		{"backup: a; recover: {method: replay, bump: 1B}; restore: {name: a, bump: 1B}", Run{}, 4, "bump"},
		{"backup: a; writes: 200; restore: {name: a, bump: 200}", Run{}, 4, "bump"},
		{"backup: a; restore: {name: a, bump: 1}", Run{}, 3, "bump"},
		{"backup: a; writes: 200; wipe: all; restore: a", Run{MaxLost: new(int64(0))}, 5, "at least 200"},
		{"backup: a; writes: 60; restore: a; writes: 60; restore: a", Run{MaxLost: new(int64(100))}, 6, "at least 120"},
		{"backup: a; writes: 1; restore: a", Run{RPO: new(time.Duration(0))}, 4, "rpo is 0s"},
		{"backup: a; wait: 6s; writes: 1; restore: a", Run{RPO: new(5 * time.Second)}, 5, "rpo is 5s"},
		{"app: change; kill: follower; heal: all", Run{RTO: new(time.Minute), HasApplication: true}, 0, "not measured"},
		{"backup: a; restore: {name: a, members: 1}; slow-network: m1", Run{}, 4, "no peers"},
		{"request: key-put; writes: 1; kill: m1; writes: pause; heal: m1; kill: leader", Run{RTO: new(time.Minute)}, 7, "writers are paused"},
		{"fill-quota", Run{RTO: new(time.Minute)}, 0, "alarm still rejects"},
		{"fill-quota; expect: writes", Run{}, 3, "an alarm rejects writes"},
		{"kill: m1; expect: {leader: m1}", Run{}, 3, "cannot reach a majority"},
		{"lossy-network: all", Run{Members: 1}, 2, "no peers"},
		{"wait: 10m; wait: 5m; wait: 1s", Run{Timeout: 15 * time.Minute}, 3, "--timeout"},
		{"backup: b; wipe: all; heal: all; restore: b", Run{}, 4, "m1, m2, m3 is lost. Restore a backup"},
		{"backup: b; damage: quorum; recover: restart; restore: b", Run{}, 4, "starts no member"},
		{"wipe: follower; heal: all", Run{}, 3, "recover: replace"},
		{"kill: leader; expect: quorum", Run{HasApplication: true}, 0, "app: change"},
		{"writes: pause; kill: leader; app: check", Run{HasApplication: true}, 0, "app: change"},
	} {
		warnings := warningsFor(t, c.steps, c.run)
		if len(warnings) != 1 {
			t.Errorf("%s: got %v, want one warning", c.steps, warnings)
			continue
		}
		expectMistake(t, c.steps, warnings[0], c.line, c.part)
	}
}

func TestAScenarioThatCanPassGetsNoWarning(t *testing.T) {
	noLoss := Run{MaxLost: new(int64(0)), RPO: new(time.Duration(0))}
	for _, c := range []struct {
		steps string
		run   Run
	}{
		{"wipe: m1; kill: all", Run{}},
		{"wipe: m1; kill: m2; heal: all", Run{}},
		{"wipe: m1; pause: m2; heal: all", Run{}},
		{"wipe: m1; cut: [m2, m3]; heal: all", Run{}},
		{"restart: m1; heal: all", Run{}},
		{"backup: a; writes: 50; restore: {name: a, bump: 1}", Run{HasOwnRestore: true, MaxLost: new(int64(0))}},
		{"wipe: quorum; recover: force-new-cluster", Run{}},
		{"kill: m1; wipe: 1; damage: [m1, m2]", Run{Members: 5}}, // passes if the number selects m2
		{"backup: a; restore: {name: a, bump: 1B}; restore: {name: a, bump: 2B}", Run{}},
		{"backup: a; restore: {name: a, bump: 1B}; backup: b; restore: {name: b, bump: 1B}", Run{}},
		{"backup: a; restore: {name: a, bump: 1B}; restore: a", Run{}},
		{"backup: a; writes: 9; backup: b; restore: {name: a, bump: 1B}; restore: {name: b, bump: 1B}", Run{}},
		{"kill: m1; writes: 9; backup: a; copy-db: b; restore: {name: b, bump: 1B}; restore: {name: a, bump: 1B}", Run{}},
		{"backup: a; writes: 200; recover: {method: replay, bump: 100}", noLoss},
		{"writes: 200; writes: pause; backup: a; wait: 1s; restore: a", noLoss},
		{"backup: a; writes: 200; restore: {name: a, bump: 100}", Run{HasApplication: true}},
		{"backup: a; writes: 1; kill: all; wait: 6s; restore: a", Run{RPO: new(5 * time.Second)}},
		{"kill: leader", Run{RTO: new(time.Minute)}},
		{"app: change; kill: quorum", Run{RTO: new(time.Minute), HasApplication: true}},
		{"app: load; backup: a; restore: a", Run{RTO: new(time.Minute), HasApplication: true}},
		{"slow-disk: m1; heal: m1; add: m2; slow-network: m1", Run{Members: 1}},
		{"wait: 10m", Run{Timeout: 15 * time.Minute}},
		{"fill-quota; expect: no-writes; kill: m1; expect: {leader: [m1, m2]}", Run{}},
	} {
		if warnings := warningsFor(t, c.steps, c.run); warnings != nil {
			t.Errorf("%s: got %v", c.steps, warnings)
		}
	}
}
