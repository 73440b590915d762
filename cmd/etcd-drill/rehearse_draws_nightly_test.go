//go:build integration && nightly

package main

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// The same draws must also reach the states of production members. Drawing them takes seconds, so one test checks both.
func TestEveryStepIsDrawn(t *testing.T) {
	t.Parallel()
	verbs := scenario.DrawnVerbs()
	const restart = `(restart: m\d|(kill|stop|lose-power): m\d; heal: all); `
	// No step between "compare: later" and the restart is "compare" or starts the writers.
	const uncompared = `compare: later; (([a-z-]+: [^0-9;][^;]*|compact); )*`
	missing := map[string]*regexp.Regexp{
		"a restart right after a Raft snapshot": regexp.MustCompile(uncompared + `request: fill-log; heal: all; ` + restart),
		"a restart right after a restore":       regexp.MustCompile(`(restore|recover): [^;]*; (restart|kill|stop): all; `),
		"a restart right after a join":          regexp.MustCompile(`add: m9; ` + restart),
		"a restart after a backlog and a Raft snapshot": regexp.MustCompile( // see docs/etcd-bugs/stale-snapshot.md
			`snapshot-count=100.*` + uncompared + `pause: m\d; ((request: [^;]*|writes: pause); )*request: fill-log; heal: all; ` + restart),
		"a leader that has missed an addition and other changes": regexp.MustCompile(
			`(kill|stop): m1; (request: fill-log; )?add: m9; (remove: m8; )?(request: [^;]*; ){4,}(compact; )?heal: all; move-leader: m1; `),
		"a purged WAL": regexp.MustCompile(`max-wals=1.* writes: 24000; .*restart: all; `),
	}
	var sequences, lenient int
	explorer, _ := drawRehearsals(t, capableMachine, 0, "--seed 1")
	const minDraws, maxDraws = 48, 200 // any change to a round shifts the draw at which a rare state first appears
	for draws := 0; draws < minDraws || draws < maxDraws && len(missing)+len(verbs) > 0; draws++ {
		r := explorer.Next()
		if r.Steps == nil {
			continue
		}
		text := r.Spec.EtcdFlags + " "
		for _, step := range r.Steps {
			text += step.String() + "; "
			verbs = slices.DeleteFunc(verbs, func(verb scenario.Verb) bool { return verb == step.Verb })
		}
		if warnings := (scenario.Scenario{Steps: r.Steps}).Warnings(scenario.Run{Members: r.Spec.Members}); warnings != nil {
			t.Errorf("%v cannot pass: %v", r.Steps, warnings)
		}
		for name, pattern := range missing {
			if pattern.MatchString(text) {
				delete(missing, name)
			}
		}
		if sequences++; strings.Contains(text, "strict-reconfig-check=false") {
			lenient++
		}
	}
	if len(verbs) > 0 {
		t.Errorf("no sequence has %v. Draw them in a round, or set changes or notDrawn in the table of steps", verbs)
	}
	for name := range missing {
		t.Errorf("no sequence has %s", name)
	}
	if lenient == 0 || lenient > sequences/3 {
		t.Errorf("%d of %d sequences disable strict-reconfig-check, want a few", lenient, sequences)
	}
}

func TestUnsupportedValuesAreSkipped(t *testing.T) {
	t.Parallel()
	unsupported := harness.Unsupported("for this test")
	machine := explore.Machine{
		Abilities:    harness.Abilities{Isolate: unsupported, Cut: unsupported, FaultyDisks: unsupported},
		EtcdVersions: []string{"3.5.21", "3.7.4"},
	}
	explorer, drawn := drawRehearsals(t, machine, 24, "--seed 3")
	for _, r := range drawn {
		s := r.Spec
		if r.Steps != nil {
			s.Scenario = scenario.Scenario{Steps: r.Steps}.String()
		}
		needsNewerEtcd := s.HasEpisode(spec.EpisodeDowngrade) || s.EtcdFlag("snapshot-catchup-entries") != "" ||
			strings.Contains(s.Scenario, "etcdutl") || strings.Contains(s.Scenario, scenario.RequestInvalid)
		if s.FaultTraits().Unable(machine.Abilities) != nil || needsNewerEtcd {
			t.Errorf("%v cannot run on this machine", r.Args)
		}
	}
	if len(explorer.Coverage(drawn).Skipped) == 0 {
		t.Error("no value is reported as skipped")
	}
}

func TestShardsSplitOneSequence(t *testing.T) {
	t.Parallel()
	const shards = 3
	_, all := drawRehearsals(t, capableMachine, 2*shards, "--seed 4")
	for index := range shards + 1 { // 0 is the same shard as the last one
		_, part := drawRehearsals(t, capableMachine, 2, "--seed 4 --shard "+strconv.Itoa(index)+"/3")
		for i, r := range part {
			if want := all[i*shards+(index+shards-1)%shards]; r.Spec != want.Spec || len(r.Steps) != len(want.Steps) {
				t.Errorf("shard %d, rehearsal %d: got %v, want %v", index, i+1, r.Args, want.Args)
			}
		}
	}
}

func TestSequencesWithFixedFlagsOrAnOldEtcdAreReplayable(t *testing.T) {
	t.Parallel()
	oldMachine := explore.Machine{Abilities: capableMachine.Abilities, EtcdVersions: []string{"3.5.21"}}
	expectReplayableSequences(t, oldMachine, "")
	for _, fixed := range []string{"--members 1", "--members 2 --load heavy", "--auth=false --value-size 4Ki --etcd-flag max-wals=3"} {
		expectReplayableSequences(t, capableMachine, fixed)
		expectReplayableSequences(t, oldMachine, fixed)
	}
}

// Twelve draws take about a quarter of an hour.
func TestAShortHuntUsesMostFaultsAndRequests(t *testing.T) {
	t.Parallel()
	for seed := range 3 {
		explorer, drawn := drawRehearsals(t, capableMachine, 12, "--seed "+strconv.Itoa(seed))
		var missing []string
		for _, setting := range explorer.Coverage(drawn).Settings {
			for _, count := range setting.Values {
				isStep := slices.Contains([]string{"fault", "step", "request"}, setting.Name) && !strings.Contains(count.Value, ",")
				if count.Rehearsals == 0 && isStep {
					missing = append(missing, count.Value)
				}
			}
		}
		if len(missing) > 5 {
			t.Errorf("seed %d: no sequence has %v", seed, missing)
		}
	}
}

func TestEveryValueIsDrawn(t *testing.T) {
	t.Parallel()
	explorer, drawn := drawRehearsals(t, capableMachine, 150, "--seed 5 --max-lost 5")
	for _, setting := range explorer.Coverage(drawn).Settings {
		for _, count := range setting.Values {
			if count.Rehearsals == 0 {
				t.Errorf("%s %q was never drawn", setting.Name, count.Value)
			}
		}
	}
}
