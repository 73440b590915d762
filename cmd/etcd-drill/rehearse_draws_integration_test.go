//go:build integration

package main

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestReplayCommandDescribesTheDrawnRehearsal(t *testing.T) {
	t.Parallel()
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

func TestSequencesAreValidAndReplayable(t *testing.T) {
	t.Parallel()
	expectReplayableSequences(t, capableMachine, "")
}

// expectReplayableSequences checks that the replay command of each of the first sequences describes that sequence.
func expectReplayableSequences(t *testing.T, machine explore.Machine, fixed string) {
	t.Helper()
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

// The command finds this out by drawing until it gives up, which takes seconds.
func TestDurationWithoutAPossibleRehearsalIsAUsageError(t *testing.T) {
	t.Parallel()
	usageErrorOf(t, nil, "rehearse", "--duration", "1m", "--fault", "typo")
	usageErrorOf(t, nil, "rehearse", "--duration", "1m", "--members", "1", "--recovery", "replace")
}
