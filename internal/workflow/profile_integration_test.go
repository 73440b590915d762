//go:build integration

package workflow_test

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestSkippedFeatureOfAProfilePreventsAVerdict(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(1, "compact")
	s.Profile = profile.JWT // which needs authentication
	result, err := workflow.Rehearse(t.Context(), s, runtest.ScenarioOptions(t))
	if err == nil || result.Result() != report.NoVerdict || result.Verdict.Outcome != verdict.Intact || len(result.Profile.Skipped) != 1 {
		t.Errorf("got %s, the outcome %s and the error %v; want intact data, but no verdict", result.Result(), result.Verdict.Outcome, err)
	}
}

func TestPhasesRefuseAProfileWithASkippedFeature(t *testing.T) {
	t.Parallel()
	s := runtest.SmallSpec()
	s.Profile = profile.JWT
	d, err := phase.Open(t.Context(), s, runtest.ScenarioOptions(t))
	if !errors.Is(err, spec.ErrUsage) || d == nil {
		t.Fatalf("got %v, want a usage error once the build is known", err)
	}
	if err := d.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
