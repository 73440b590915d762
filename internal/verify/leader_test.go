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

func TestElectionIsNotSlowForALongElectionTimeout(t *testing.T) {
	w := newWorld(seeded(3), ordinary)
	w.ev.Leaderless = 43 * time.Second
	w.ev.ElectionTimeout = 30 * time.Second
	if v := judged(t, w); len(v.Hazards) > 0 {
		t.Errorf("got hazards %+v, want none", v.Hazards)
	}
}
