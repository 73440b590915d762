package observation

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/observe"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// recoveryFacts are the observations from which the recovery method follows.
type recoveryFacts struct {
	state    observe.State
	stayedUp []identity.MemberID // the original voting members that have neither stopped nor restarted
	origin   evidence.Origin     // the last write of the workload that the recovered cluster has
}

// method returns the recovery method whose rules apply. RouteRestart stands for every method that must not lose a write.
//
// A restore of one member with the old token can have the same IDs as a forced cluster, but it starts a new Raft log. The term proves
// nothing, because a young cluster's is as low as a restored one's.
func (f recoveryFacts) method() recovery.Route {
	rebuild := f.state.Rebuild
	switch {
	case f.state.Replaced && !f.continuesSurvivorsLog():
		return recovery.RouteRestore
	case rebuild != nil && f.hasLostQuorum() && !slices.Contains(f.stayedUp, rebuild.Survivor):
		return recovery.RouteForce
	}
	return recovery.RouteRestart
}

// continuesSurvivorsLog reports whether the cluster was rebuilt around one member, and has continued the original Raft log from the last
// write that it kept.
func (f recoveryFacts) continuesSurvivorsLog() bool {
	rebuild := f.state.Rebuild
	return rebuild != nil && !f.origin.Renumbered && f.state.Trail.LeadsTo(rebuild.Position, f.origin.Revision)
}

// hasLostQuorum reports whether the interruption before the rebuild was a loss of quorum. If a majority has been up all along, it may still
// be serving other clients. A frozen or partitioned member only counts as down when it is finally stopped. A single voter
// cannot lag, so nothing excuses the loss of its writes.
func (f recoveryFacts) hasLostQuorum() bool {
	voters := f.state.Rebuild.Voters
	up := slices.DeleteFunc(slices.Clone(voters), func(id identity.MemberID) bool { return !slices.Contains(f.stayedUp, id) })
	wasDown := f.state.MajorityWasDown || 2*len(up) <= len(voters)
	return len(voters) > 1 && wasDown
}
