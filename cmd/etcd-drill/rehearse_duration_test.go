package main

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/explore"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// capableMachine supports every fault and setting.
var capableMachine = explore.Machine{Abilities: harness.Abilities{Local: true}, EtcdVersions: []string{"3.7.4"}}

// parseRehearse parses and validates the flags of the rehearse command.
func parseRehearse(t *testing.T, args ...string) (*rehearseCommand, *pflag.FlagSet) {
	t.Helper()
	r := &rehearseCommand{}
	r.spec = drill.DefaultSpec()
	flags := pflag.NewFlagSet("rehearse", pflag.ContinueOnError)
	r.addFlags(flags)
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	if err := r.validate(flags); err != nil {
		t.Fatal(err)
	}
	r.spec.Lose = faults.Target(r.lose)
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
		for _, rehearsal := range drawn {
			command := slices.Concat(r.fixedArgs(flags), rehearsal.Args, []string{"--seed", strconv.FormatUint(rehearsal.Spec.Seed, 10)})
			replay, replayFlags := parseRehearse(t, command...)
			specs, err := replay.specs(replayFlags)
			if err != nil || len(specs) != 1 || specs[0] != rehearsal.Spec {
				t.Fatalf("%v: got %+v, %v; want %+v", command, specs, err, rehearsal.Spec)
			}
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
	unsupported := harness.Unsupported("for this test")
	machine := explore.Machine{
		Abilities:    harness.Abilities{Isolate: unsupported, Cut: unsupported, FaultyDisks: unsupported},
		EtcdVersions: []string{"3.5.21", "3.7.4"},
	}
	explorer, drawn := drawRehearsals(t, machine, 60, "--seed 3")
	for _, r := range drawn {
		s := r.Spec
		needsNewerEtcd := s.HasEpisode(spec.EpisodeDowngrade) || s.EtcdFlag("snapshot-catchup-entries") != ""
		if s.FaultTraits().Unable(machine.Abilities) != nil || needsNewerEtcd {
			t.Errorf("%v cannot run on this machine", r.Args)
		}
	}
	if len(explorer.Coverage(drawn).Skipped) == 0 {
		t.Error("no value is reported as skipped")
	}
}

func TestShardsSplitOneSequence(t *testing.T) {
	const shards = 3
	_, all := drawRehearsals(t, capableMachine, 4*shards, "--seed 4")
	for index := range shards + 1 { // 0 is the same shard as the last one
		_, part := drawRehearsals(t, capableMachine, 4, "--seed 4 --shard "+strconv.Itoa(index)+"/3")
		for i, r := range part {
			if want := all[i*shards+(index+shards-1)%shards]; r.Spec != want.Spec {
				t.Errorf("shard %d, rehearsal %d: got %v, want %v", index, i+1, r.Args, want.Args)
			}
		}
	}
}

// A slow machine runs about 20 rehearsals in ten minutes.
func TestRareSituationsAreDrawnEarly(t *testing.T) {
	situations := map[string]func(drill.Spec) bool{
		"a stalled leader": func(s drill.Spec) bool { return s.Fault == "hang-disk" && s.Lose == faults.Leader && s.Members >= 3 },
		"a full disk":      func(s drill.Spec) bool { return s.Fault == "full-disk" && s.During == drill.Defragmentation },
		"a replayed promotion": func(s drill.Spec) bool {
			return s.HasEpisode(spec.EpisodePromote) && s.HasEpisode(spec.EpisodeRestart) && s.EtcdFlag("snapshot-count") == ""
		},
		"a killed idle survivor": func(s drill.Spec) bool {
			return s.Route == recovery.RouteForce && s.Survivors == drill.Killed && s.Workload == drill.Idle
		},
		"a learner in the survivor's WAL": func(s drill.Spec) bool {
			return s.Route == recovery.RouteForce && s.HasEpisode(spec.EpisodeLearner) && s.EtcdFlag("snapshot-count") == ""
		},
		"a learner in the survivor's Raft snapshot": func(s drill.Spec) bool {
			return s.Route == recovery.RouteForce && s.HasEpisode(spec.EpisodeLearner) && s.EtcdFlag("snapshot-count") != ""
		},
		"users in the Raft snapshot of a restored member": func(s drill.Spec) bool {
			return s.Route == recovery.RouteSeed && s.Auth && s.Members > 1 && s.RestoreMembers != 1
		},
		"users in the Raft snapshot of a running cluster": func(s drill.Spec) bool {
			joins := s.HasEpisode(spec.EpisodePromote) || s.HasEpisode(spec.EpisodeReplace)
			return joins && s.Auth && s.EtcdFlag("snapshot-count") != "" && s.EtcdFlag("snapshot-catchup-entries") != ""
		},
	}
	for seed := range 20 {
		_, drawn := drawRehearsals(t, capableMachine, 12, "--seed "+strconv.Itoa(seed))
		for name, occurs := range situations {
			if !slices.ContainsFunc(drawn, func(r explore.Rehearsal) bool { return occurs(r.Spec) }) {
				t.Errorf("seed %d: the first %d rehearsals do not include %s", seed, len(drawn), name)
			}
		}
	}
}

func TestEveryValueIsDrawn(t *testing.T) {
	explorer, drawn := drawRehearsals(t, capableMachine, 150, "--seed 5")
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
		"--etcd-flag compaction-batch-limit=9 --etcd-flag watch-progress-notify-interval=9s"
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
