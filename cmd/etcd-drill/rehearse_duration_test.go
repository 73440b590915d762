package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// capableMachine supports every fault and setting.
var capableMachine = explore.Machine{Abilities: harness.Abilities{Local: true}, EtcdVersions: []string{"3.7.4"}}

// parseRehearse parses and validates the flags of the rehearse command.
func parseRehearse(t *testing.T, args ...string) (*rehearseCommand, *pflag.FlagSet) {
	t.Helper()
	r := &rehearseCommand{}
	r.proc = new(process)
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

func TestDurationAcceptsEveryOperation(t *testing.T) {
	t.Parallel()
	for _, operation := range spec.Operations() {
		r, flags := parseRehearse(t, "--duration", "1m", "--interrupt", operation)
		if err := r.validateDuration(flags); err != nil {
			t.Errorf("--interrupt %s: %v", operation, err)
		}
	}
}

func TestExplicitFlagsStayFixed(t *testing.T) {
	t.Parallel()
	_, drawn := drawRehearsals(t, capableMachine, 30, "--seed 2 --members 3 --fault kill --auth=false --etcd-flag snapshot-count=7")
	for _, r := range drawn {
		if s := r.Spec; s.Members != 3 || s.Fault != "kill" || s.Auth || s.EtcdFlag("snapshot-count") != "7" {
			t.Errorf("%v changes a fixed flag", r.Args)
		}
	}
}

func TestFlagsThatDescribeADisasterRuleOutSequences(t *testing.T) {
	t.Parallel()
	for _, fixed := range []string{"--fault kill", "--history=", "--load idle", "--max-lost 5", "--etcd 3.6,3.7", "--verify true"} {
		if _, drawn := drawRehearsals(t, capableMachine, 1, "--seed 1 "+fixed); drawn[0].Steps != nil {
			t.Errorf("%s: got a sequence", fixed)
		}
	}
}

func TestNewCombinationsArePreferred(t *testing.T) {
	t.Parallel()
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
	t.Parallel()
	for _, args := range []string{
		"--shard 1/2", "--duration 0s", "--duration 1m --shard 3/2", "--duration 1m --shard 1", "--duration 1m --count 2",
		"--duration 1m --recovery all", "--duration 1m --dry-run",
		"--history typo", "--history replace --members 1", "--history learner --recovery restart", "--survivors typo",
		"--survivors kill --recovery restart", "--etcd-flag data-dir=/tmp", "--etcd-flag snapshot-count", "--interrupt restore --load idle",
	} {
		if err := execute(newProcess(t), "rehearse "+args); !errors.As(err, new(usageError)) && !errors.Is(err, drill.ErrUsage) {
			t.Errorf("%s: got %v, want a usage error", args, err)
		}
	}
}
