package verify

import "testing"

func TestRecoveredPositionIgnoresASurvivorThatFollowsTheRestoredLeader(t *testing.T) {
	members := []MemberStatus{
		{Name: "m1", Cluster: 7, Member: 1, Leader: 3, Applied: 1388, Fault: "the member has not applied the first write"},
		{Name: "m2", Cluster: 7, Member: 2, Leader: 3, Applied: 9},
		{Name: "m3", Cluster: 7, Member: 3, Leader: 3, Applied: 9},
	}
	if got, want := RecoveredPosition(members), (LogPosition{Cluster: 7, Applied: 9}); got != want {
		t.Errorf("RecoveredPosition() = %+v, want %+v", got, want)
	}
}
