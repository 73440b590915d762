//go:build integration && nightly

package workflow_test

import (
	"context"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/benchmark"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// TestPassedRequiresAllEvidence covers the same workflows as TestPassedRequiresEvidence.
func TestPassedRequiresAllEvidence(t *testing.T) {
	t.Run("benchmark", testBenchmarkRequiresTheMembersData)
	for name, run := range workflows() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runtest.RequireAllEvidence(t, name, run)
		})
	}
}

func testBenchmarkRequiresTheMembersData(t *testing.T) {
	t.Parallel()
	hasFailed := false
	result, _ := benchmark.Run(phase.WithCollectorHook(t.Context(), func(ctx context.Context, name string) context.Context {
		if name == "members" {
			hasFailed = true
			return runtest.FailedContext(ctx)
		}
		return ctx
	}), smallBenchmark(t))
	if !hasFailed {
		t.Fatal("the benchmark ended before it read the members")
	}
	f := artifacts.Folder(t.TempDir())
	expectStoredBenchmark(t, f, report.NoVerdict, "unverified", f.StoreBenchmark(result))
}
