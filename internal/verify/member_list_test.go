package verify

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestWrongMemberListFailsTheRun(t *testing.T) {
	voter := ledger.MemberSeat{ID: 1, Name: "m1", PeerURLs: []string{"http://m1:2380"}}
	learner := ledger.MemberSeat{ID: 2, PeerURLs: []string{"http://m2:2380"}, Learner: true}
	promoted := learner
	promoted.Learner = false
	for want, reported := range map[verdict.Kind][]ledger.MemberSeat{
		verdict.Missing: {voter},
		verdict.Changed: {voter, promoted},
		verdict.Stray:   {voter, learner, {ID: 3}},
	} {
		list := evidence.MemberList{When: "after the test", Member: "m1", Expected: []ledger.MemberSeat{learner, voter}, Reported: reported}
		incident := evidence.Incident{Kind: evidence.IncidentMisbehaved, MemberLists: []evidence.MemberList{list}}
		v, err := Judge(evidence.Evidence{Incomplete: true, Incidents: []evidence.Incident{incident}}, Output{})
		if err != nil || v.Outcome != verdict.Damaged || len(v.Findings) != 1 || v.Findings[0].Kind != want {
			t.Errorf("got %+v, %v; want one %s finding that fails the run", v, err, want)
		}
	}
}
