//go:build integration

package workflow_test

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/benchmark"
	"github.com/etcd-drill/etcd-drill/internal/render/benchreport"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// smallBenchmark returns a plan with one restore for each of two builds.
func smallBenchmark(t *testing.T) benchmark.Plan {
	opts := runtest.Options(t)
	opts.Verify = nil
	return benchmark.Plan{
		Sizes:      []int64{1 << 20},
		ValueSizes: []int64{benchreport.DefaultValueBytes},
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
		Failed:   func(report.Report) {},
		Out:      io.Discard,
	}
}

// expectStoredBenchmark checks the result of the benchmark in f. writeErr is the error of storing it.
func expectStoredBenchmark(t *testing.T, f artifacts.Folder, want report.Result, situation string, writeErr error) {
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

// testBenchmarkRequiresEvidence is TestPassedRequiresEvidence for a benchmark.
func testBenchmarkRequiresEvidence(t *testing.T) {
	t.Parallel()
	plan := smallBenchmark(t)
	f := artifacts.Folder(t.TempDir())
	expectStoredBenchmark(t, f, report.NoVerdict, "killed", f.StoreBenchmark(benchmark.Unfinished(plan)))
	expectStoredBenchmark(t, f, report.Passed, "finished", f.StoreBenchmark(runtest.Must(benchmark.Run(t.Context(), plan))(t)))
	t.Run("without a field", func(t *testing.T) {
		path := filepath.Join(string(f), "bench.json")
		for part, rest := range runtest.WithoutEachPart(t, runtest.Must(os.ReadFile(path))(t)) {
			expectStoredBenchmark(t, f, report.NoVerdict, "without "+part, artifacts.WriteJSON(path, rest))
		}
	})
}
