package spec

import (
	"slices"
	"testing"
)

func TestBumpRevisionAppliesToEachRestoreWithoutABump(t *testing.T) {
	for steps, want := range map[string][]uint64{
		"backup: a, restore: a, backup: b, restore: b":                         {1000, 1000},
		"backup: a, restore: a, restore: a, restore: a":                        {1000, 2000, 3000},
		"backup: a, restore: {name: a, bump: 5}, backup: b, restore: a":        {5, 1005},
		"backup: a, restore: a, backup: b, restore: a, restore: b, restore: a": {1000, 2000, 2000, 4000},
	} {
		s := DefaultSpec()
		s.Scenario = "steps: [" + steps + "]"
		s.BumpRevision = 1000
		parsed, err := ParseScenario(s)
		var got []uint64
		for _, step := range parsed.Steps {
			if step.Restores() {
				got = append(got, step.Bump)
			}
		}
		if err != nil || s.Check() != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v and %v, want %v", steps, got, err, s.Check(), want)
		}
	}
}
