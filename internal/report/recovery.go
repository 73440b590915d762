package report

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// ExpectedMembers returns the expected number of members of the recovered cluster.
func ExpectedMembers(r Report) int {
	members := cmp.Or(r.Spec.RestoreMembers, r.Spec.Members)
	if r.Runbook != nil && r.Runbook.Size != nil {
		return max(members, r.Runbook.Size.Voters)
	}
	return members
}

// FromBackup reports whether the cluster was recovered from a backup.
func FromBackup(r Report) bool {
	restoredFromFile := r.Plan != nil && r.Plan.BackupSHA256 != ""
	comparedWithFile := r.Inferred != nil && r.Inferred.ComparedWith != ""
	return r.Backup != nil || restoredFromFile || comparedWithFile
}

// Continued reports whether the recovered cluster is the old one. An external restore can reproduce the old cluster ID, so only the
// members' Raft logs, from which WentOn is derived, tell the two apart. The drill's own restores always use a new token.
func Continued(r Report) bool {
	if r.Runbook != nil {
		return r.Runbook.WentOn
	}
	return !FromBackup(r) && r.Identity.NewCluster != 0 && r.Identity.NewCluster == r.Identity.OldCluster
}

// PassedWithoutRestore reports whether the drill passed although nothing was restored, because the members restarted or continued on their
// own data.
func PassedWithoutRestore(r Report) bool { return r.Result() == Passed && Continued(r) }

// Restore has the cluster IDs before and after a restore from a backup. An ID is zero if it is unknown.
type Restore struct{ Old, New identity.ClusterID }

// Restores returns a run's restores, in order. A restart, a replacement or a forced cluster is not one.
func Restores(r Report) (restores []Restore) {
	if r.Scenario == nil {
		if isRestored := (FromBackup(r) || r.Runbook != nil) && !Continued(r); isRestored {
			restores = append(restores, Restore{Old: r.Identity.OldCluster, New: r.Identity.NewCluster})
		}
		return restores
	}
	for _, recovery := range r.Scenario.Recoveries() {
		if recovery.Plan != nil && recovery.Plan.BackupSHA256 != "" {
			restores = append(restores, Restore{Old: recovery.OldCluster, New: recovery.NewCluster})
		}
	}
	return restores
}

// recovered reports whether the drill got as far as a recovered cluster, whatever the state of its data.
func (r Report) recovered() bool {
	if r.Interrupted != nil {
		return Outcome(r) != verdict.Inconclusive
	}
	return r.RTO.Complete || r.Verdict.Compared.Members > 0 || r.Verdict.Outcome == verdict.Intact
}
