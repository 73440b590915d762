package phase

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestKnownBugsAreToleratedOnlyIfTheBuildIsNotUnderTest(t *testing.T) {
	for name, c := range map[string]struct {
		given spec.Spec
		want  bool
	}{
		"a rehearsal": {spec.DefaultSpec(), false},
		"a scenario":  {spec.Spec{Scenario: "steps: []"}, false},
		"a runbook":   {spec.Spec{Runbook: "restore.sh"}, true},
		"a game day":  {spec.Spec{Runbook: ByPeople}, true},
		"a backup":    {spec.Spec{UserBackup: &spec.UserBackup{}}, true},
	} {
		if got := policyFor(c.given).tolerateKnownBugs; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
