package verify

import "testing"

func TestWithEnded(t *testing.T) {
	for outside, want := range map[bool]Outcome{false: Damaged, true: Inconclusive} {
		v := judged(t, newWorld(seeded(3), ordinary)).WithEnded("m2", "panic: no such page", outside)
		if v.Outcome != want || len(v.Findings) != 1 || v.Findings[0].Kind != Ended || v.Findings[0].Outcome != want {
			t.Errorf("outside=%t: got %s with findings %+v, want a finding for m2", outside, v.Outcome, v.Findings)
		}
	}
}
