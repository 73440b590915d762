package observe

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// forcedAt returns a sighting of the original cluster in the given term, with the given members and the workload's newest put.
func forcedAt(term uint64, newestPut putStatus, members ...uint64) Sighting {
	s := Sighting{Cluster: 1, term: term, applied: 210, revision: 105, newestPut: newestPut}
	for _, id := range members {
		s.List = append(s.List, &pb.Member{ID: id})
	}
	return s
}

func (s *simulation) expectSurvivor(want identity.MemberID) {
	s.t.Helper()
	var got identity.MemberID
	if rebuild := s.state().Rebuild; rebuild != nil {
		got = rebuild.Survivor
	}
	if got != want {
		s.t.Errorf("got the survivor %s, want %s", got, want)
	}
}

func TestRebuildIsRecognized(t *testing.T) {
	for name, c := range map[string]struct {
		sighting    Sighting
		deletedLast bool
		replaced    bool
		survivor    identity.MemberID
	}{
		"survivor that has every write":    {sighting: forcedAt(3, putKept, 3), survivor: 3},
		"survivor that lags":               {sighting: forcedAt(3, putLost, 3), replaced: true, survivor: 3},
		"survivor that may lack a delete":  {sighting: forcedAt(3, putKept, 3), deletedLast: true, replaced: true, survivor: 3},
		"survivor that has been compacted": {sighting: forcedAt(3, putCompacted, 3), replaced: true, survivor: 3},
		"new members have already joined":  {sighting: forcedAt(3, putLost, 3, 4, 5), replaced: true, survivor: 3},
		"two old members":                  {sighting: forcedAt(3, putLost, 2, 3), replaced: true},
		"no old member":                    {sighting: forcedAt(3, putLost, 4), replaced: true},
		"restart and compaction":           {sighting: forcedAt(3, putCompacted, 1, 2, 3), deletedLast: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSimulation(t, "a")
			if c.deletedLast {
				s.acknowledged(s.now, 101, "")
			}
			s.loseMajority(time.Second)
			s.see("a", c.sighting)
			s.expect(1, 0, c.replaced)
			s.expectSurvivor(c.survivor)
		})
	}
}

func TestMembersThatChangeWithoutAnInterruptionAreNoRebuild(t *testing.T) {
	s := newSimulation(t, "a")
	s.see("a", forcedAt(2, putNotChecked, 1, 2, 3, 4, 5))
	s.see("a", forcedAt(2, putNotChecked, 5))
	s.expect(0, 0, false)
	s.expectSurvivor(0)
}

func TestSurvivorMayHaveJoinedDuringTheObservation(t *testing.T) {
	s := newSimulation(t, "a")
	s.see("a", forcedAt(2, putNotChecked, 1, 2, 3, 4, 5))
	s.loseMajority(5 * time.Second)
	s.see("a", forcedAt(3, putLost, 5))
	s.expectSurvivor(5)
}

func TestRebuildDoesNotExcuseAnEarlierLoss(t *testing.T) {
	s := newSimulation(t, "a")
	s.loseMajority(time.Second)
	s.see("a", forcedAt(3, putLost, 1, 2, 3))
	s.loseMajority(5 * time.Second)
	forced := forcedAt(4, putLost, 3)
	forced.marker = 1
	s.see("a", forced)
	s.expect(2, 0, true)
	s.expectSurvivor(0)
}

func TestRebuildAfterAnEmptyCluster(t *testing.T) {
	s := newSimulation(t, "a")
	s.loseMajority(5 * time.Second)
	s.see("a", restored(2))
	s.loseMajority(5 * time.Second)
	s.see("a", forcedAt(3, putLost, 3))
	s.expectSurvivor(3)
}

func TestQuickRestartOfTheSurvivorIsAnOutage(t *testing.T) {
	s := newSimulation(t, "a")
	s.loseMajority(time.Second)
	s.see("a", forcedAt(3, putLost, 1))
	s.loseMajority(time.Second)
	restarted := forcedAt(4, putLost, 1)
	restarted.marker = 1
	s.see("a", restarted)
	s.expect(2, 0, true)
	s.expectSurvivor(1)
}

func TestSurvivorLosesItsOwnWrites(t *testing.T) {
	s := newSimulation(t, "a")
	s.loseMajority(time.Second)
	s.see("a", forcedAt(3, putKept, 1))
	s.loseMajority(time.Second)
	s.see("a", forcedAt(4, putLost, 1))
	s.expect(2, 0, true)
	s.expectSurvivor(1)
	if voters := s.state().Rebuild.Voters; len(voters) != 1 {
		t.Errorf("got the voters %v, want only the survivor", voters)
	}
}
