package observation

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// A member that hangs, or whose host has lost power, keeps its connections open, and so seems to stay up after its removal.
func TestRemovedMemberHidesNoRestart(t *testing.T) {
	type ids = []identity.MemberID
	list := func(members ids) (list []*pb.Member) {
		for _, id := range members {
			list = append(list, &pb.Member{ID: uint64(id), Name: id.String()})
		}
		return list
	}
	for name, c := range map[string]struct {
		stayedUp, after ids
		isRestart       bool
	}{
		"growth":                {stayedUp: ids{1, 2, 3}, after: ids{1, 2, 3, 4}},
		"removal":               {stayedUp: ids{1, 2, 3}, after: ids{1, 2}},
		"replacement":           {stayedUp: ids{1, 2, 3}, after: ids{1, 2, 4}, isRestart: true},
		"removal and a restart": {stayedUp: ids{1, 3}, after: ids{1, 2}, isRestart: true},
	} {
		var o Observation
		o.oldCluster.List = list(ids{1, 2, 3})
		result := conclusion{stayedUp: c.stayedUp}
		result.state.Reference.List = list(c.after)
		if got := o.restarted(result); (got != "") != c.isRestart {
			t.Errorf("%s: got %q, want a restart: %t", name, got, c.isRestart)
		}
	}
}
