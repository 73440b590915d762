package restore

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// lacksWAL reports whether the member has a database that may have been used, but no WAL where the user says it is.
func (s situation) lacksWAL() bool {
	return s.local.DB != "" && !s.local.blank && !s.local.HasWAL && !s.hasManifest
}

// checkWAL refuses if --wal-dir may have been forgotten, because etcd would then panic on its old WAL. --force does not override this,
// because every rollback of a cluster that has quorum needs that flag anyway.
func (s situation) checkWAL() error {
	if !s.lacksWAL() || s.walSpecified {
		return nil
	}
	defaultWAL := shell.Path(filepath.Join(s.local.DB, "..", "..", "wal"))
	return problem.Next(fmt.Errorf("%w: there is a database, but no WAL in %s", ErrNoWAL, defaultWAL),
		"If etcd runs with --wal-dir, add the same --wal-dir here. If etcd uses the default location and the WAL is lost, add --wal-dir %s",
		defaultWAL)
}

// checkRestoredWAL returns an error unless the WAL of a completed restore is where the user now says it is.
func checkRestoredWAL(status datadir.Status) error {
	if status.HasWAL && !status.WALMismatch {
		return nil
	}
	reason := ErrOtherWAL
	var ifLost string
	if !status.WALMismatch {
		reason = fmt.Errorf("%w, or the WAL has been lost since the restore", reason)
		ifLost = ". If the WAL is lost, replace the member (see docs/cluster-down.md), or create a new plan by running the command " +
			"without --plan"
	}
	return problem.Next(reason,
		"If --wal-dir was wrong or omitted when you restored, run --undo with the same flags as that restore, and then restore again with "+
			"etcd's --wal-dir. Otherwise, specify the same directories as before%s", ifLost)
}

// restoredElsewhere returns the other members that seem to have been restored with a plan that this node has not used. Such a member is
// ahead of the backup, in a cluster that is recorded neither in the backup nor in this node's journal.
func (s situation) restoredElsewhere() []sighting {
	return slices.DeleteFunc(slices.Clone(s.running.members), func(m sighting) bool {
		isOtherMember := !m.IsAt(s.self.PeerURLs) && m.IsAt(s.members.peerURLs())
		isBehind := m.Revision > 0 && m.Revision <= s.source.RestorePoint
		isRecorded := m.sharesMember(s.source) || slices.Contains(s.local.earlierClusters(), m.Cluster) ||
			slices.ContainsFunc(s.local.jobs, func(j job) bool { return m.sharesMember(j.kept) })
		return !isOtherMember || isBehind || isRecorded
	})
}

// checkSamePlan refuses to print the last restore's --plan command again if another member has been restored with a different plan.
func (s situation) checkSamePlan() error {
	others := s.restoredElsewhere()
	if len(others) == 0 {
		return nil
	}
	return problem.Next(fmt.Errorf("%w: this node was restored into cluster %s, but cluster %s is running on %s",
		ErrOtherPlan, s.local.last().clusterID(), others[0].Cluster, namesOf(byCluster(others)[0])),
		"Run the restore with the same --plan value as on the other nodes. To replace cluster %s instead, stop it and run this command again",
		others[0].Cluster)
}

// withoutUnusedRestores returns the situation without the restores that never had quorum. No client has seen their revisions, so a node
// that was given its own plan by mistake can still accept the earlier plan of the other nodes.
func (s situation) withoutUnusedRestores() situation {
	all := s.local.jobs
	s.usedBefore = nil // the record does not say whether they had quorum
	if neverRan(s.plan, s.local.live) {
		s.local.live.RestorePoint = 0
	}
	s.local.jobs = slices.Clone(all)
	for i, j := range all {
		if s.isUnused(j, all) {
			s.local.jobs[i].plan.revision = 0
		}
		if slices.ContainsFunc(all, func(other job) bool { return neverRan(other.plan, j.kept) }) {
			s.local.jobs[i].kept.RestorePoint = 0
		}
		if neverRan(j.plan, s.local.live) {
			s.local.live.RestorePoint = 0
		}
	}
	s.running.members = slices.DeleteFunc(slices.Clone(s.running.members), sighting.NeverHadQuorum)
	return s
}

// isUnused reports whether the data that a job restored is known never to have been part of a quorum.
func (s situation) isUnused(j job, all []job) bool {
	if j.isRestore() && j.Phase == datadir.Staged {
		return true
	}
	if own, found := s.running.at(s.self.PeerURLs); found && own.Cluster == j.clusterID() {
		return own.NeverHadQuorum()
	}
	if createdBy(j.plan, s.local.live) {
		return neverRan(j.plan, s.local.live)
	}
	return slices.ContainsFunc(all, func(other job) bool { return neverRan(j.plan, other.kept) })
}
