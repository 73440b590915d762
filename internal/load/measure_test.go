package load

import (
	"fmt"
	"slices"
	"testing"
)

func TestMeterIgnoresOutdatedClaimsToLead(t *testing.T) {
	var m Meter
	m.recordLeader("m1", 2, unknownRole)
	m.recordLeader("m2", 2, follower) // elected, but has not applied an entry of its term
	m.recordLeader("m2", 3, recordedLeader)
	m.recordLeader("m1", 2, recordedLeader) // isolated
	m.recordLeader("m1", 2, unknownRole)    // resumed
	m.recordLeader("m2", 4, follower)       // elected again in term 5, and has applied an entry of a leader that was missed
	m.recordLeader("m2", 5, recordedLeader)
	m.recordLeader("m3", 5, follower) // loses the next election before it commits anything
	var got []string
	for _, leader := range m.measured.Leaders {
		got = append(got, fmt.Sprint(leader.Member, "@", leader.Term))
	}
	if want := []string{"m1@2", "m2@3", "m2@5", "m3@0"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
