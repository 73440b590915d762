package drill

import "testing"

func TestKnownBugsAreToleratedOnlyIfTheBuildIsNotUnderTest(t *testing.T) {
	for name, c := range map[string]struct {
		spec Spec
		want bool
	}{
		"a rehearsal": {DefaultSpec(), false},
		"a scenario":  {Spec{Scenario: "steps: []"}, false},
		"a runbook":   {Spec{Runbook: "restore.sh"}, true},
		"a game day":  {Spec{Runbook: ByPeople}, true},
		"a backup":    {Spec{UserBackup: &UserBackup{}}, true},
	} {
		if got := policyFor(c.spec).tolerateKnownBugs; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
