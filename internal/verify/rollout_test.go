package verify

import "testing"

func TestRolloutIsJudgedFromTheReadings(t *testing.T) {
	upgraded := Versions{Server: "3.6.18", Cluster: "3.6.0", Storage: "3.6.0"}
	downgrading := Versions{Server: "3.6.18", Cluster: "3.5.0", Storage: "3.5.0", Downgrading: true}
	of := func(reported, expected Versions) *Rollout {
		return &Rollout{Members: []VersionReading{{Member: "m1", Reported: reported, Expected: expected}}}
	}
	for name, c := range map[string]struct {
		rollout  *Rollout
		want     Outcome
		warnings int
	}{
		"as planned":            {of(upgraded, upgraded), Intact, 0},
		"a different build":     {of(Versions{Server: "3.6.17", Cluster: "3.6.0", Storage: "3.6.0"}, upgraded), Damaged, 0},
		"old cluster version":   {of(Versions{Server: "3.6.18", Cluster: "3.5.0", Storage: "3.6.0"}, upgraded), Damaged, 0},
		"old storage version":   {of(Versions{Server: "3.6.18", Cluster: "3.6.0", Storage: "3.5.0"}, upgraded), Damaged, 0},
		"a downgrade is stuck":  {of(downgrading, Versions{Server: "3.6.18"}), Damaged, 1},
		"a downgrade is left":   {of(downgrading, Versions{Server: "3.6.18", Downgrading: true}), Intact, 1},
		"a build was not used":  {&Rollout{Members: of(upgraded, upgraded).Members, Unused: []string{"etcd 3.7.5"}}, Intact, 1},
		"nothing was read":      {nil, Inconclusive, 0},
		"the reading is empty":  {of(Versions{}, Versions{}), Inconclusive, 0},
		"a member was not read": {&Rollout{Members: []VersionReading{{Member: "m2", Reported: upgraded, Expected: upgraded}}}, Inconclusive, 0},
	} {
		history := Verdict{Outcome: Intact}.With(Afterwards{Outcome: Intact})
		got := CombineHistories(Evidence{
			Required: Required{}.With(CheckCrashTest, CheckRollout).For([]string{"m1"}, CheckRollout),
			Scenario: &Scenario{LastSteps: []string{"the last step"}, Finished: true, Rollout: c.rollout},
		}, []Verdict{history})
		if got.Outcome != c.want || len(got.Hazards) != c.warnings {
			t.Errorf("%s: got %s with %v and %v; want %s with %d warnings", name, got.Outcome, got.Findings, got.Hazards, c.want, c.warnings)
		}
	}
}
