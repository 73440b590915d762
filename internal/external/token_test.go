package external

import (
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

func TestTheUsualTokenIsNamed(t *testing.T) {
	list := []*pb.Member{{ID: 5, Name: "default", PeerURLs: []string{"http://localhost:2380"}}}
	usual := harness.Layout{Token: UsualToken, Seats: []harness.Seat{{Name: "default", PeerURL: "http://localhost:2380"}}}
	for cluster, want := range map[identity.ClusterID]int{usual.ClusterID(): 1, 7: 0} {
		if got := TokenWarnings(cluster, list); len(got) != want {
			t.Errorf("cluster %s: %q", cluster, got)
		}
	}
}

// TestOnlyAddressesThatLeadToTheMemberAreAsked is about members that were not named.
func TestOnlyAddressesThatLeadToTheMemberAreAsked(t *testing.T) {
	far, near := "https://10.0.0.2:2379", []string{"http://localhost:2379", "http://0.0.0.0:2379", "http://[::1]:2379"}
	if got := reachable(append(near, far), []string{"https://10.0.0.1:2379"}); !slices.Equal(got, []string{far}) {
		t.Errorf("from elsewhere: %q", got)
	}
	if got := reachable(append(near, far), []string{"http://127.0.0.1:2379"}); len(got) != 4 {
		t.Errorf("on its machine: %q", got)
	}
}

func TestTheOwnClusterOfABackupIsKnownByItsRaftLog(t *testing.T) {
	source := recovery.Source{RestorePoint: 100, RaftIndex: 60, Members: []ledger.MemberSeat{{ID: 7}}}
	for name, c := range map[string]struct {
		member fetch.MemberStatus
		old    bool
	}{
		"the old cluster":             {fetch.MemberStatus{Member: 7, Revision: 110, Applied: 140}, true},
		"the old one, once restored":  {fetch.MemberStatus{Member: 7, Revision: 110, Applied: 71}, true},
		"restored with the old token": {fetch.MemberStatus{Member: 7, Revision: 110, Applied: 16}, false},
		"restored with a new token":   {fetch.MemberStatus{Member: 8, Revision: 110, Applied: 140}, false},
		"started empty":               {fetch.MemberStatus{Member: 7, Revision: 3, Applied: 9}, false},
	} {
		if got := isOwn([]fetch.MemberStatus{c.member}, source); got != c.old {
			t.Errorf("%s: %t", name, got)
		}
	}
}
