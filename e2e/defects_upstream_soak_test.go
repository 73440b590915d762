//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// upstreamDefects returns the defects that re-create bugs from etcd's changelog, or that only a misbehaving client can observe.
//
// These defects, here and in other files, each revert an upstream fix:
//
//	etcd#11613  defrag-reuses-temp
//	etcd#11888  state-before-snapshot
//	etcd#12288  force-learner-panic
//	etcd#13172  tokens-off-after-snapshot
//	etcd#17425  old-leader-revokes
//	etcd#17566  progress-stuck
//	etcd#18842  failed-defrag
//	etcd#20051  replayed-promotion
//	etcd#20071  force-from-old-commit
//	etcd#21432  txn-get-unchecked
func upstreamDefects() []TableEntry {
	return []TableEntry{
		Entry("a stalled leader", hangLeader, map[string]wantFinding{"old-leader-revokes": {verdict.LeaseEarly, "revoked"}}),
		Entry("a defragmentation on a full disk", defragmentFullDisks, map[string]wantFinding{
			"failed-defrag": {verdict.Ended, "nil pointer dereference"},
		}),
		Entry("a transaction that only one member rejects", survivorSnapshot, map[string]wantFinding{
			"txn-get-unchecked": {verdict.AcceptedInvalid, "applied a transaction"},
		}),
		Entry("idle watches", survivorSnapshot, map[string]wantFinding{"progress-stuck": {verdict.WatchGap, "progress notification"}}),
		Entry("a promotion that is replayed", promoteAndRestart, map[string]wantFinding{
			"replayed-promotion": {verdict.Ended, "nil pointer dereference"},
		}),
		Entry("a survivor that was killed while idle", forceKilledSurvivor, map[string]wantFinding{
			"force-from-old-commit": {verdict.Stray, "force-new-cluster"},
		}),
		Entry("invalid, slow and future watches", survivorSnapshot, map[string]wantFinding{
			"watch-negative-revision": {verdict.AcceptedInvalid, "negative revision"},
			"rejection-cancels-watch": {verdict.WatchWrong, "another watch"},
			"slow-watch-not-canceled": {verdict.WatchGap, "slow watch"},
			"fragment-loses-event":    {verdict.WatchGap, "fragmented"},
			"future-watch-progress":   {verdict.WatchOrder, "future revision"},
			"negative-lease-lost":     {verdict.Missing, "lease"},
		}),
		Entry("a nested put during an alarm", survivorSnapshot, map[string]wantFinding{
			"nested-put-is-free": {verdict.AcceptedInvalid, "NOSPACE"},
		}),
		Entry("permissions in nested transactions", withUsers, map[string]wantFinding{
			"nested-txn-permitted": {verdict.Unprotected, "transaction"},
		}),
		Entry("permissions for open-ended watches", withUsers, map[string]wantFinding{
			"open-watch-permitted": {verdict.Unprotected, "watch"},
		}),
	}
}

// hangLeader blocks the leader's disk while the other members elect a new leader.
func hangLeader(s *drill.Spec) {
	s.Fault = "hang-disk"
	s.Lose = faults.Leader
	s.Route = recovery.RouteRestart
	s.Backup = drill.Before
	s.Workers = 1
	s.Keys = 300
}

// defragmentFullDisks makes a defragmentation the first operation that runs out of space. The database is larger than the free space, and
// the workload is idle, because a failed commit would make the member exit first.
func defragmentFullDisks(s *drill.Spec) {
	restartAll(s)
	s.Fault = "full-disk"
	s.During = drill.Defragmentation
	s.Workload = drill.Idle
	s.ValueBytes = 4096
	s.Workers = 1
	s.Keys = 300
}

func promoteAndRestart(s *drill.Spec) {
	s.History = "promote,restart"
	s.Workers = 8
	s.Keys = 300
}

func forceKilledSurvivor(s *drill.Spec) {
	s.Route = recovery.RouteForce
	s.Survivors = drill.Killed
	s.Workload = drill.Idle
	s.Workers = 8
	s.Keys = 300
}
