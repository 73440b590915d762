package report

import "github.com/etcd-drill/etcd-drill/harness/identity"

// Restore has the cluster IDs before and after a restore from a backup. An ID is zero if it is unknown.
type Restore struct{ Old, New identity.ClusterID }

// Restores returns a run's restores, in order. A restart, a replacement or a forced cluster is not one.
func Restores(r Report) (restores []Restore) {
	if r.Scenario == nil {
		if isRestored := (r.fromBackup() || r.Runbook != nil) && !r.continued(); isRestored {
			restores = append(restores, Restore{Old: r.Identity.OldCluster, New: r.Identity.NewCluster})
		}
		return restores
	}
	for _, recovery := range r.Scenario.Recoveries() {
		if recovery.Plan != nil && recovery.Plan.SourceSHA256 != "" {
			restores = append(restores, Restore{Old: recovery.OldCluster, New: recovery.NewCluster})
		}
	}
	return restores
}

// knowsBump reports whether the drill has restored a backup, and knows by how much the revision was bumped.
func (r Report) knowsBump() bool {
	return r.fromBackup() || len(r.Scripts.BackupCommand) > 0 && !r.continued()
}
