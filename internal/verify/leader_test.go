package verify

import (
	"testing"
	"time"
)

func TestSlowElectionIsHazard(t *testing.T) {
	for took, want := range map[time.Duration]int{0: 0, 12 * time.Second: 0, 43 * time.Second: 1} {
		w := newWorld(seeded(3), ordinary)
		w.ev.Leaderless = took
		if v := judged(t, w); v.Outcome != Intact || len(v.Hazards) != want {
			t.Errorf("%s: got %s with hazards %+v, want intact with a hazard only for a slow election", took, v.Outcome, v.Hazards)
		}
	}
}
