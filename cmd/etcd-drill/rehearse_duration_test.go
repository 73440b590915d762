package main

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// capableMachine supports every fault and setting.
var capableMachine = explore.Machine{Abilities: harness.Abilities{Local: true}, EtcdVersions: []string{"3.7.4"}}

// parseRehearse parses and validates the flags of the rehearse command.
func parseRehearse(t *testing.T, args ...string) (*rehearseCommand, *pflag.FlagSet) {
	t.Helper()
	r := &rehearseCommand{}
	r.spec = spec.DefaultSpec()
	flags := pflag.NewFlagSet("rehearse", pflag.ContinueOnError)
	r.addFlags(flags)
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	if err := r.validate(flags); err != nil {
		t.Fatal(err)
	}
	r.spec.Lose = loseTarget(r.lose)
	return r, flags
}

// drawRehearsals returns the first n rehearsals of rehearse --duration with the given flags.
func drawRehearsals(t *testing.T, machine explore.Machine, n int, args string) (*explore.Explorer, []explore.Rehearsal) {
	t.Helper()
	r, flags := parseRehearse(t, strings.Fields(args)...)
	explorer, err := r.newExplorer(flags, machine)
	if err != nil {
		t.Fatal(err)
	}
	var drawn []explore.Rehearsal
	for range n {
		drawn = append(drawn, explorer.Next())
	}
	return explorer, drawn
}

func TestReplayCommandDescribesTheDrawnRehearsal(t *testing.T) {
	for _, fixed := range []string{
		"", "--members 5 --auth=false --etcd-flag snapshot-count=7 --tls", "--recovery replace", "--fault damage-values --recovery db",
		"--rto 1m --etcd 3.6,3.7", "--load idle --history restart --survivors kill",
	} {
		args := "--duration 1m --seed 1 " + fixed
		r, flags := parseRehearse(t, strings.Fields(args)...)
		_, drawn := drawRehearsals(t, capableMachine, 6, args)
		rehearsals := slices.DeleteFunc(drawn, func(r explore.Rehearsal) bool { return r.Steps != nil })
		if len(rehearsals) == 0 {
			t.Errorf("%q: no rehearsal without steps was drawn", fixed)
		}
		for _, rehearsal := range rehearsals {
			command := slices.Concat(r.fixedArgs(flags), rehearsal.Args, []string{"--seed", strconv.FormatUint(rehearsal.Spec.Seed, 10)})
			replay, replayFlags := parseRehearse(t, command...)
			specs, err := replay.specs(replayFlags)
			if err != nil || len(specs) != 1 || specs[0] != rehearsal.Spec {
				t.Fatalf("%v: got %+v, %v; want %+v", command, specs, err, rehearsal.Spec)
			}
		}
	}
}

func TestDurationAcceptsEveryOperation(t *testing.T) {
	for _, operation := range spec.Operations() {
		r, flags := parseRehearse(t, "--duration", "1m", "--interrupt", operation)
		if err := r.validateDuration(flags); err != nil {
			t.Errorf("--interrupt %s: %v", operation, err)
		}
	}
}

func TestExplicitFlagsStayFixed(t *testing.T) {
	_, drawn := drawRehearsals(t, capableMachine, 30, "--seed 2 --members 3 --fault kill --auth=false --etcd-flag snapshot-count=7")
	for _, r := range drawn {
		if s := r.Spec; s.Members != 3 || s.Fault != "kill" || s.Auth || s.EtcdFlag("snapshot-count") != "7" {
			t.Errorf("%v changes a fixed flag", r.Args)
		}
	}
}

func TestUnsupportedValuesAreSkipped(t *testing.T) {
	etcdtest.SkipIfShort(t)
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
	etcdtest.SkipIfShort(t)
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

func TestSequencesAreValidAndReplayable(t *testing.T) {
	etcdtest.SkipIfShort(t)
	t.Parallel()
	oldMachine := explore.Machine{Abilities: capableMachine.Abilities, EtcdVersions: []string{"3.5.21"}}
	for _, fixed := range []string{"", "--members 1", "--members 2 --load heavy", "--auth=false --value-size 4Ki --etcd-flag max-wals=3"} {
		for _, machine := range []explore.Machine{capableMachine, oldMachine} {
			r, flags := parseRehearse(t, strings.Fields("--duration 1m --seed 1 "+fixed)...)
			_, drawn := drawRehearsals(t, machine, 3, "--seed 1 "+fixed)
			sequences := slices.DeleteFunc(drawn, func(r explore.Rehearsal) bool { return r.Steps == nil })
			if len(sequences) == 0 {
				t.Errorf("%q: no sequence was drawn", fixed)
			}
			for _, sequence := range sequences {
				c := (&exploration{sharedArgs: r.fixedArgs(flags)}).caseOf(sequence)
				finished := hunt.Rehearsal{Case: c, Report: report.Report{Folder: t.TempDir()}}
				if _, err := hunt.New(nil).Add(finished); err != nil {
					t.Fatal(err)
				}
				replay, replayFlags := parseRehearse(t, finished.Replay().Args()...)
				got, _, err := replay.readScenario(replay.scenario, replayFlags)
				want := sequence.Spec
				want.Scenario = c.File()
				want.ScenarioFile = got.ScenarioFile
				if err != nil || got != want || len(sequence.Steps) < 20 {
					t.Fatalf("%s: got %+v, %v; want %+v", finished.Replay(), got, err, want)
				}
			}
		}
	}
}

func TestFlagsThatDescribeADisasterRuleOutSequences(t *testing.T) {
	for _, fixed := range []string{"--fault kill", "--history=", "--load idle", "--max-lost 5", "--etcd 3.6,3.7", "--verify true"} {
		if _, drawn := drawRehearsals(t, capableMachine, 1, "--seed 1 "+fixed); drawn[0].Steps != nil {
			t.Errorf("%s: got a sequence", fixed)
		}
	}
}

// Twelve draws take about a quarter of an hour.
func TestAShortHuntUsesMostFaultsAndRequests(t *testing.T) {
	etcdtest.SkipIfShort(t)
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
	explorer, drawn := drawRehearsals(t, capableMachine, 150, "--seed 5 --max-lost 5")
	for _, setting := range explorer.Coverage(drawn).Settings {
		for _, count := range setting.Values {
			if count.Rehearsals == 0 {
				t.Errorf("%s %q was never drawn", setting.Name, count.Value)
			}
		}
	}
}

func TestNewCombinationsArePreferred(t *testing.T) {
	// Only --load and --auth can vary. Independent draws would repeat one of their six combinations in 98% of the sequences.
	fixed := "--members 3 --fault wipe --lose quorum --during= --recovery snapshot --survivors stop --history= --workers 8 --keys 300 " +
		"--value-size 64 --tls=false --separate-wal=false --restore-members 0 --bump-revision 9 --etcd-flag snapshot-count=9 " +
		"--etcd-flag snapshot-catchup-entries=9 --etcd-flag election-timeout=900 --etcd-flag backend-batch-limit=9 " +
		"--etcd-flag compaction-batch-limit=9 --etcd-flag watch-progress-notify-interval=9s --profile default"
	explorer, drawn := drawRehearsals(t, capableMachine, 6, "--seed 6 "+fixed)
	if got := explorer.Coverage(drawn).Pairs; got != 6 {
		t.Errorf("got %d pairs, want 6", got)
	}
}

func TestDurationUsageErrors(t *testing.T) {
	for _, args := range []string{
		"--shard 1/2", "--duration 0s", "--duration 1m --shard 3/2", "--duration 1m --shard 1", "--duration 1m --count 2",
		"--duration 1m --recovery all", "--duration 1m --dry-run", "--duration 1m --members 1 --recovery replace", "--duration 1m --fault typo",
		"--history typo", "--history replace --members 1", "--history learner --recovery restart", "--survivors typo",
		"--survivors kill --recovery restart", "--etcd-flag data-dir=/tmp", "--etcd-flag snapshot-count", "--interrupt restore --load idle",
	} {
		root := newRoot()
		root.SetArgs(append([]string{"rehearse"}, strings.Fields(args)...))
		if err := root.Execute(); !errors.As(err, new(usageError)) && !errors.Is(err, drill.ErrUsage) {
			t.Errorf("%s: got %v, want a usage error", args, err)
		}
	}
}
