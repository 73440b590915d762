package render

import "github.com/etcd-drill/etcd-drill/internal/report"

// kindTitle returns the heading for the runs of the kind.
func kindTitle(k report.Kind) string {
	return map[report.Kind]string{
		report.KindBackup:    "Backup jobs",
		report.KindCheck:     "Backup checks",
		report.KindRestored:  "Checks of restored clusters",
		report.KindRunbook:   "Runbook tests",
		report.KindRehearsal: "Rehearsals",
		report.KindGameDay:   "Game days",
		report.KindObserve:   "Observed recoveries",
	}[k]
}

// onlyCompares reports whether the drill compares a backup with a cluster that the user has restored, and restores nothing itself.
// Unlike KindRestored, it excludes a check that did not start.
func onlyCompares(r report.Report) bool {
	return r.Runbook != nil && r.Runbook.ReadOnly || r.Backup != nil && r.Backup.ComparedOnly
}

// knowsBump reports whether the drill has restored a backup, and knows by how much the revision was bumped.
func knowsBump(r report.Report) bool {
	return report.FromBackup(r) || len(r.Scripts.BackupCommand) > 0 && !report.Continued(r)
}

// usedTestCluster reports whether the drill ran a cluster of its own, as opposed to none or the user's.
func usedTestCluster(r report.Report) bool {
	if r.Kind == report.KindObserve || r.Kind == report.KindRestored || r.Rebuilt {
		return false
	}
	_, started := phaseOf(r, report.PhaseStart)
	return started || r.Identity.NewCluster != 0 || r.Runbook != nil || r.Interrupted != nil
}

// usedOwnCode reports whether the user's code has taken part in the recovery.
func usedOwnCode(r report.Report) bool {
	return r.Runbook != nil || r.Plan != nil && r.Plan.SavedBy+r.Plan.RestoredBy != ""
}
