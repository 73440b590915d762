package drill

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Others are added anew with IDs of their own, so the old members beside the restored one stay out.
func TestAMemberMayKeepItsIDIfTheOthersAreNew(t *testing.T) {
	cluster := func(members ...identity.MemberID) *harness.Cluster {
		var all []harness.Started
		for _, id := range members {
			all = append(all, harness.Started{ID: id})
		}
		return harness.Attach(1, all, harness.Access{})
	}
	for _, c := range []struct {
		restored *harness.Cluster
		want     bool
	}{{cluster(1, 8, 9), true}, {cluster(1, 2, 3), false}, {cluster(7, 8, 9), false}, {cluster(1), false}} {
		p := Recovery{
			Down: &Down{Cluster: cluster(1, 2, 3)}, Restored: &RestoredCluster{Cluster: c.restored}, runbook: &verify.ExternalRecovery{},
		}
		if got := p.identityAfterOutage().Rejoined; got != c.want {
			t.Errorf("%v: %t", c.restored.Members(), got)
		}
	}
}
