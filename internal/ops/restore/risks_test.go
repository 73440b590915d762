package restore

import (
	"errors"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// expectRisks checks that each situation is refused for its risk only with --yes and without --force, and that a risk is always shown.
func expectRisks(t *testing.T, want error, situations map[string]func(*situation)) {
	t.Helper()
	for name, arrange := range situations {
		s := newSituation(t)
		arrange(&s)
		if err := s.refusal(); err != nil || slices.Contains(kinds(s.notices()), noticeRisk) != (want != nil) {
			t.Errorf("%s, on a terminal: got %v and the warnings %v", name, err, s.notices())
		}
		s.unattended = true
		if err := s.refusal(); !errors.Is(err, want) {
			t.Errorf("%s, with --yes: got %v, want %v", name, err, want)
		}
		s.force = true
		if err := s.refusal(); err != nil {
			t.Errorf("%s, with --force: got %v", name, err)
		}
	}
}

// ownedBy returns a change that gives the local data to the first of some members.
func ownedBy(names ...string) func(*situation) {
	return func(s *situation) {
		s.local.owner = 1
		for i, name := range names {
			s.local.live.Members = append(s.local.live.Members, ledger.MemberSeat{ID: identity.MemberID(i + 1), Name: name})
		}
	}
}

func TestDataOfAnotherMember(t *testing.T) {
	expectRisks(t, ErrOtherMemberData, map[string]func(*situation){
		"a member of the plan":         ownedBy("b"),
		"a member that the plan omits": ownedBy("d", "a"),
		"a member without a name": func(s *situation) {
			ownedBy("")(s)
			s.local.live.Members[0].PeerURLs = s.members[1].PeerURLs
		},
		"a corrupt database after a restore": func(s *situation) {
			s.record(datadir.Restore, recovery.Source{})
			s.local.owner = s.members[1].id(s.plan)
		},
		"a locked database": func(s *situation) {
			s.local.locked = true
			s.local.cluster = s.see("b", oldCluster).Cluster
			s.local.owner = s.members[1].id(s.plan)
		},
	})
	expectRisks(t, nil, map[string]func(*situation){
		"the same member":    ownedBy("a", "b"),
		"a renamed member":   ownedBy("old-a", "old-b"),
		"an empty directory": func(*situation) {},
	})
}

func TestSecondPlan(t *testing.T) {
	// restored adds a member of a restored cluster without quorum, on a node that was given no plan.
	restored := func(s *situation, l lineage) *sighting {
		s.createsPlan = true
		m := s.see("b", l)
		m.Revision = 4000
		if l != oldCluster { // it has never had quorum
			m.ClientURL = ""
		}
		return m
	}
	hasOldData := func(s *situation, revision int64) {
		s.local.live.RestorePoint = revision
		s.local.cluster = 99
		s.localContinues = true
	}
	expectRisks(t, ErrSecondPlan, map[string]func(*situation){
		"the first node waits":                func(s *situation) { restored(s, otherCluster); hasOldData(s, 101) },
		"it waits for an empty node":          func(s *situation) { restored(s, otherCluster) },
		"its revision is unknown":             func(s *situation) { restored(s, otherCluster).Revision = 0 },
		"it has had quorum without this node": func(s *situation) { restored(s, oldCluster); hasOldData(s, 101) },
	})
	expectRisks(t, nil, map[string]func(*situation){
		"a plan was specified":         func(s *situation) { restored(s, otherCluster); s.createsPlan = false },
		"an interrupted attempt":       func(s *situation) { restored(s, planCluster) },
		"a member has started empty":   func(s *situation) { restored(s, otherCluster).Revision = 1 },
		"their plan is too old":        func(s *situation) { restored(s, otherCluster); hasOldData(s, 4500) },
		"a survivor and an empty node": func(s *situation) { restored(s, oldCluster) },
		"a survivor of this node's cluster": func(s *situation) {
			hasOldData(s, 101)
			restored(s, oldCluster).Cluster = s.local.cluster
		},
		"this node has lost their plan's data": func(s *situation) {
			theirs := newPlan(s.source, s.members, 4000)
			s.usedBefore = map[string]Plan{"record": theirs}
			restored(s, otherCluster).Cluster = s.members.clusterID(theirs)
		},
	})
}

func TestDataThatARestoreDrops(t *testing.T) {
	expectRisks(t, ErrV2Keys, map[string]func(*situation){
		"in the local data": func(s *situation) { s.localV2Keys = 3 },
		"in the backup":     func(s *situation) { s.source.V2Keys = 3 },
	})
	expectRisks(t, ErrCorruptDatabase, map[string]func(*situation){
		"a missing revision": func(s *situation) { s.corruption = []string{"revision 7 is missing"} },
	})
}

func TestRefusalListsEveryRisk(t *testing.T) {
	s := newSituation(t)
	ownedBy("b")(&s)
	s.localV2Keys = 3
	s.unattended = true
	if err := s.refusal(); !errors.Is(err, ErrOtherMemberData) || !errors.Is(err, ErrV2Keys) {
		t.Errorf("got %v, want both risks", err)
	}
}
