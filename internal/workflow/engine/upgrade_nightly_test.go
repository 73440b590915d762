//go:build integration && nightly

package engine_test

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestUpgradeThatSkipsAMemberHasNoVerdict(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(3, "pause: m1; upgrade: [m1, m2]")
	s.RestoreEtcd = release.Default
	result := runtest.Must(workflow.Rehearse(t.Context(), s, runtest.ScenarioOptions(t)))(t)
	if actions := result.Scenario.Steps[1].Actions; len(actions) != 1 || !strings.HasPrefix(actions[0], "m2: ") {
		t.Errorf("got the actions %q, want one for m2", actions)
	}
	if findings := result.Verdict.Findings; result.Result() != report.NoVerdict || len(findings) != 1 ||
		!strings.Contains(findings[0].Text, "skips m1") {
		t.Errorf("got %s with %+v, want no verdict because of m1", result.Result(), findings)
	}
}
