//go:build integration

package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// mustObserve checks what the step on a line has observed for each of its members.
func mustObserve(t *testing.T, result report.Report, line int, want string) {
	t.Helper()
	observed := result.Scenario.Steps[line-2].Observed
	if len(observed) == 0 {
		t.Errorf("line %d has observed nothing; want %q", line, want)
	}
	for _, text := range observed {
		if !strings.Contains(text, want) {
			t.Errorf("line %d has observed %q; want %q", line, text, want)
		}
	}
}

func TestStartFailsEachFalseExpectation(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(1, "backup: early; writes: 50; stop: m1; copy-dir: old; "+
		"start: {members: m1, data: early, by: restore-alone, expect: refused}; "+
		"start: {members: m1, data: early, by: restore-alone, expect: diverged}; heal: all; "+
		"start: {members: m1, data: early, by: restore, expect: split}; heal: all; "+
		"start: {members: m1, data: early, by: restore, expect: joined}; heal: all; "+
		"start: {members: m1, data: early, by: restore, expect: stuck}; heal: all; "+
		"start: {members: m1, data: early, by: restore, expect: diverged}; restore: early")
	s.TLS = true
	s.Auth = true
	s.SeparateWAL = true
	result := mustMiss(t, s, 6, 7, 9, 11, 13)
	mustObserve(t, result, 6, "m1: split")
	mustObserve(t, result, 9, "m1: diverged")
	if notes := strings.Join(result.Notes, "\n"); strings.Count(notes, "etcd did not refuse the wrong data") != 6 {
		t.Errorf("want a note for each start, got:\n%s", notes)
	}
}

func TestStartHasNoVerdictWithoutAReference(t *testing.T) {
	t.Parallel()
	mustLackEvidence(t, 1, "writes: pause; stop: m1; copy-dir: old; start: {members: m1, data: old, expect: joined}", "cannot be compared")
}

// mustLackEvidence runs the steps between a backup and its restore, and requires no verdict and an error with the wanted text.
func mustLackEvidence(t *testing.T, members int, steps, want string) {
	t.Helper()
	opts := runtest.ScenarioOptions(t)
	opts.ReadyWithin = 30 * time.Second
	result, err := workflow.Rehearse(t.Context(), runtest.ScenarioSpec(members, "backup: a; "+steps+"; restore: a"), opts)
	if result.Result() != report.NoVerdict || err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %s and %v; want no verdict, and %q", result.Result(), err, want)
	}
}
