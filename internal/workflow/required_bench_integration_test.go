package workflow_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/benchmark"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/render/benchreport"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// testBenchmarkRequiresEvidence is TestPassedRequiresEvidence for a benchmark of two builds.
func testBenchmarkRequiresEvidence(t *testing.T) {
	t.Parallel()
	opts := runtest.Options(t)
	opts.Verify = nil
	plan := benchmark.Plan{
		Sizes:      []int64{1 << 20},
		ValueSizes: []int64{benchmark.DefaultValueBytes},
		Members:    []int{1},
		Builds:     []benchreport.Build{{Name: "base"}, {Name: "pr"}},
		Count:      1,
		Limits:     benchreport.Limits{RTO: time.Hour},
		Dir:        t.TempDir(),
		Datasets:   t.TempDir(),
		Options: func() phase.Options {
			opts.RunID = harness.NewRunID()
			return opts
		},
		Progress: func(string) {},
		Out:      io.Discard,
	}
	f := artifacts.Folder(t.TempDir())
	expect := func(t *testing.T, want report.Result, situation string, writeErr error) {
		t.Helper()
		if writeErr != nil {
			t.Fatal(writeErr)
		}
		got := report.NoVerdict
		if stored, err := benchmark.Load(f); err == nil {
			got = stored.Result()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", situation, got, want)
		}
	}
	expect(t, report.NoVerdict, "killed", f.StoreBenchmark(benchmark.Unfinished(plan)))
	expect(t, report.Passed, "finished", f.StoreBenchmark(runtest.Must(benchmark.Run(t.Context(), plan))(t)))
	t.Run("without a field", func(t *testing.T) {
		path := filepath.Join(string(f), "bench.json")
		for part, rest := range runtest.WithoutEachPart(t, runtest.Must(os.ReadFile(path))(t)) {
			expect(t, report.NoVerdict, "without "+part, artifacts.WriteJSON(path, rest))
		}
	})
	t.Run("failing members", func(t *testing.T) {
		result, _ := benchmark.Run(phase.WithCollectorHook(t.Context(), func(ctx context.Context, name string) context.Context {
			if name == "members" {
				return runtest.FailedContext(ctx)
			}
			return ctx
		}), plan)
		expect(t, report.NoVerdict, "unverified", f.StoreBenchmark(result))
	})
}
