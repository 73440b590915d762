package engine

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
)

// followsClusterVersion reports whether etcd is under test, and nothing can lower its cluster version. After a change of builds,
// checkRollout compares the versions instead. Other clients could enable a downgrade.
func (e *engine) followsClusterVersion() bool {
	return e.drill.TestsEtcd() && !e.state.HasChangedBuilds() && !e.mayHaveOtherWriters()
}

// noteClusterVersion precedes a step. It reads the version of a healthy cluster until the leader has set it. A cluster starts without one,
// and then has 3.0 (server/etcdserver/version/monitor.go, decideClusterVersion).
func (e *engine) noteClusterVersion(ctx context.Context) (err error) {
	h := e.history
	if scenario.Minor(h.clusterVersion) > 0 || !e.state.Healthy() || !e.followsClusterVersion() {
		return nil
	}
	h.clusterVersion, err = collect.ClusterVersion(ctx, e.cluster.Members()[0], e.drill.Opts().ReadyWithin)
	return e.blameIfHung(ctx, err)
}

// checkClusterVersion returns a violation if one of the members, which have just caught up, has lost the cluster version. They have served
// a linearizable read, so they have applied the entry that set it. It does not wait, because the next leader could set the version again.
func (e *engine) checkClusterVersion(ctx context.Context, caughtUp []string) error {
	known := e.history.clusterVersion
	if scenario.Minor(known) == 0 || !e.followsClusterVersion() {
		return nil
	}
	for _, m := range e.members(caughtUp) {
		reported, err := collect.ClusterVersion(ctx, m, e.drill.Opts().ReadyWithin)
		if err != nil {
			return e.blameIfHung(ctx, err)
		}
		if scenario.Minor(reported) < scenario.Minor(known) {
			return phase.Violation(verdict.WrongVersion,
				fmt.Sprintf("member %s reports the cluster version %s after it has caught up, but the cluster had %s", m.Name(), reported, known))
		}
	}
	return nil
}
