package drill

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// If the other members are added with new IDs, their old instances cannot rejoin.
func TestOneMemberMayKeepItsID(t *testing.T) {
	cluster := func(members ...identity.MemberID) *harness.Cluster {
		var started []harness.Started
		for _, id := range members {
			started = append(started, harness.Started{ID: id})
		}
		return harness.Attach(1, started, harness.Access{})
	}
	for _, c := range []struct {
		restored *harness.Cluster
		want     bool
	}{{cluster(1, 8, 9), true}, {cluster(1, 2, 3), false}, {cluster(7, 8, 9), false}, {cluster(1), false}} {
		p := Recovery{
			Down:     &Down{Cluster: cluster(1, 2, 3)},
			Restored: &RestoredCluster{Cluster: c.restored},
			runbook:  &verify.ExternalRecovery{},
		}
		if got := p.identityAfterOutage().Rejoined; got != c.want {
			t.Errorf("%v: got Rejoined %t, want %t", c.restored.Members(), got, c.want)
		}
	}
}
