package engine_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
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
	etcdtest.SkipIfShort(t)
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

func TestStartProvesThatAMemberHasJoined(t *testing.T) {
	etcdtest.SkipIfShort(t)
	if !etcdtest.TestsAll() {
		t.Skip("runs only in make test-all")
	}
	t.Parallel()
	s := runtest.ScenarioSpec(3, "move-leader: m1; stop: m3; copy-dir: before; heal: m3; writes: 50; stop: m3; "+
		"start: {members: m3, data: before, expect: joined}; heal: all; move-leader: m2; writes: pause; "+
		"start: {members: m3, data: before, expect: joined}")
	result := mustMiss(t, s, 8)
	mustObserve(t, result, 8, "tocommit")
	mustObserve(t, result, 12, "has the same hash as m1")
}

func TestStartHasNoVerdictWithoutEvidence(t *testing.T) {
	etcdtest.SkipIfShort(t)
	for name, c := range map[string]struct {
		members     int
		steps, want string
	}{
		"silence":      {2, "stop: all; copy-dir: old; start: {members: m1, data: old, expect: refused}", "has no leader"},
		"no reference": {1, "writes: pause; stop: m1; copy-dir: old; start: {members: m1, data: old, expect: joined}", "cannot be compared"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.members > 1 && !etcdtest.TestsAll() {
				t.Skip("runs only in make test-all")
			}
			t.Parallel()
			opts := runtest.ScenarioOptions(t)
			opts.ReadyWithin = 30 * time.Second
			result, err := workflow.Rehearse(t.Context(), runtest.ScenarioSpec(c.members, "backup: a; "+c.steps+"; restore: a"), opts)
			if result.Result() != report.NoVerdict || err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %s and %v; want no verdict, and %q", result.Result(), err, c.want)
			}
		})
	}
}

func TestStartReachesMembersThroughPublishedPorts(t *testing.T) {
	etcdtest.SkipIfShort(t)
	if !etcdtest.TestsAll() || os.Getenv("ETCD_DRILL_RUNTIME") == "process" {
		t.Skip("runs only in make test-all, with a container engine")
	}
	t.Parallel()
	opts := runtest.ScenarioOptions(t)
	config := host.Config{Choice: host.Docker, Linked: linked.Etcd(), Program: linked.Etcd().Program, CacheDir: t.TempDir()}
	config.PublishPorts = true
	runtime := runtest.Must(host.Open(t.Context(), config))(t)
	t.Cleanup(func() { _ = runtime.Close() })
	opts.Runtime = runtime
	s := runtest.ScenarioSpec(1, "backup: a; wipe: m1; start: {members: m1, data: a, by: restore-alone, expect: split}; restore: a")
	s.TLS = true
	s.Auth = true
	s.SeparateWAL = true
	if result, err := workflow.Rehearse(t.Context(), s, opts); err != nil || result.Result() != report.Passed {
		t.Errorf("got %s and %v; want a pass", result.Result(), err)
	}
}
