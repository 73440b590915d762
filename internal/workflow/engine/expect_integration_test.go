//go:build integration

package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

// mustMiss runs a scenario that must keep its data intact, and fail only because the steps on the given lines miss their expectations.
func mustMiss(t *testing.T, s spec.Spec, lines ...int) report.Report {
	t.Helper()
	opts := runtest.ScenarioOptions(t)
	result, err := workflow.Rehearse(t.Context(), s, opts)
	if err != nil || result.Verdict.Outcome != verdict.Intact {
		t.Fatalf("the data was not verified: %v: %+v", err, result.Verdict.Findings)
	}
	for name, r := range map[string]report.Report{"run": result, "stored run": runtest.Must(artifacts.JudgeAgain(opts.Folder))(t).Report} {
		var missed []int
		for _, step := range r.Scenario.Steps {
			if step.Missed != "" {
				missed = append(missed, step.Line)
			}
		}
		if r.Result() != report.Failed || !slices.Equal(missed, lines) {
			t.Errorf("the %s is %s with misses on the lines %v; want misses on %v: %+v", name, r.Result(), missed, lines, r.Targets)
		}
	}
	return result
}

func TestScenarioCuresAFullQuotaOnlyWithADefragmentation(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(3, "expect: no-writes; fill-quota; expect: no-writes; compact; request: alarm-disarm; expect: writes; "+
		"defragment: all; request: alarm-disarm; expect: writes; writes: 20; fill-quota")
	s.EtcdFlags = "quota-backend-bytes=8000000"
	mustMiss(t, s, 2, 7)
}

func TestScenarioDoesNotMeetAnRTOWhileTheWritersArePaused(t *testing.T) {
	t.Parallel()
	opts := runtest.ScenarioOptions(t)
	opts.Goals.RTO = new(time.Hour)
	result := runtest.Must(workflow.Rehearse(t.Context(), runtest.ScenarioSpec(1, "writes: pause; restart: m1"), opts))(t)
	if result.Verdict.Outcome != verdict.Intact || result.Result() != report.NoVerdict {
		t.Errorf("got %s data and the result %s with %+v; want an unmeasured target", result.Verdict.Outcome, result.Result(), result.Targets)
	}
}
