//go:build integration && nightly

package engine_test

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestScenarioRestartsARestoredMemberBeforeTheNextWorkloadStarts(t *testing.T) {
	t.Parallel()
	const steps = "backup: a; writes: pause; compare: later; restore: a; kill: m1; heal: all; restart: m1; compare"
	result := runtest.MustPass(t, runtest.ScenarioSpec(1, steps), runtest.ScenarioOptions(t))
	restore := result.Scenario.Steps[3]
	compare := result.Scenario.Steps[7]
	loads := slices.DeleteFunc(slices.Clone(result.Phases), func(p report.Phase) bool {
		return p.Name != report.PhaseLoad || p.StartedAt.Before(restore.StartedAt)
	})
	if len(loads) != 1 || loads[0].StartedAt.Before(compare.StartedAt) {
		t.Errorf("the workloads after the restore are %+v; want one that starts after the comparison at %v", loads, compare.StartedAt)
	}
}
