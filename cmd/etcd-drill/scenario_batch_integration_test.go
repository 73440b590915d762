//go:build integration

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow/schedule"
)

func TestSkippedScenariosDoNotPass(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	r, flags := scenarioCommand(t, map[string]string{"a.yaml": "steps: [compact]"}, "--runtime", "process", "--out", out, "--count", "2")
	s, _, err := r.readScenario("a.yaml", flags)
	if err != nil {
		t.Fatal(err)
	}
	batch := scenarioBatch{drillBatch: &drillBatch{flags: &r.drillFlags, specs: []spec.Spec{s}, skipsUnsupported: true}}
	batch.skip = func(_ spec.Spec, m explore.Machine) string { return "not with etcd " + m.EtcdVersions[0] }
	if err := batch.run(t.Context()); !errors.Is(err, resultError{result: report.NoVerdict}) {
		t.Errorf("got %v, want no verdict", err)
	}
	junit, err := os.ReadFile(filepath.Join(out, "skipped/junit.xml"))
	if err != nil || strings.Count(string(junit), `<skipped message="not with etcd 3.`) != 1 {
		t.Errorf("got %s, %v, want one skipped test case", junit, err)
	}
}

func TestScenariosRunAtOnceAndAreAllCleanedUp(t *testing.T) {
	t.Parallel()
	files := map[string]string{"a.yaml": "members: 1\nkeys: 10\nworkers: 1\nsteps: [wait: 2m]"}
	out := t.TempDir()
	r, flags := scenarioCommand(t, files, "--runtime", "process", "--out", out, "--quiet")
	s, _, err := r.readScenario("a.yaml", flags)
	batch := &drillBatch{flags: &r.drillFlags, specs: []spec.Spec{s, s, s}}
	if err := errors.Join(err, batch.prepare(t.Context())); err != nil {
		t.Fatal(err)
	}
	defer batch.close() //nolint:errcheck // a close error does not affect the test
	ctx, interrupt := context.WithCancelCause(t.Context())
	defer interrupt(nil)
	o := schedule.Overlap[finishedDrill]{Count: 3, Limit: 3, Run: batch.runOne, ReadyAt: artifacts.EventLoading}
	o.RunsAlone = func(int) bool { return false }
	o.HasRoom = func(_ context.Context, drills []int) bool {
		if len(drills) == 3 { // two clusters are up
			interrupt(errInterrupted)
		}
		return true
	}
	reports, err := batch.runAll(ctx, o.InOrder(ctx, batch.console))
	if len(reports) != 2 || reports[1].Folder != filepath.Join(out, "2") {
		t.Fatalf("got %d reports and %v, want those of the two scenarios that were interrupted", len(reports), err)
	}
	if left := batch.findLeftovers(ctx, reports); len(left.Names) > 0 || left.Unchecked != "" {
		t.Errorf("got the leftovers %+v", left)
	}
}
