//go:build integration && nightly

package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestScenarioSaysWhichMembersItUpgraded(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(3, "pause: m1; upgrade: [m1, m2]")
	s.RestoreEtcd = release.Default
	result := runtest.MustPass(t, s, runtest.ScenarioOptions(t))
	if actions := result.Scenario.Steps[1].Actions; len(actions) != 1 || !strings.HasPrefix(actions[0], "m2: ") {
		t.Errorf("got the actions %q, want one for m2", actions)
	}
	if !slices.ContainsFunc(result.Verdict.Hazards, func(f verdict.Finding) bool { return strings.Contains(f.Text, "skips m1") }) {
		t.Errorf("got the warnings %+v, want one about m1", result.Verdict.Hazards)
	}
}
