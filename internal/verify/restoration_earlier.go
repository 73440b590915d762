package verify

import (
	"github.com/etcd-drill/etcd-drill/internal/compare"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// This file has the rules about a user's recovery that only stored runs need. Formats before 13 have no evidence.Restoration.

// restorationOf returns the evidence's record or, without one, what the other fields say about the recovery. That is nothing if the drill
// has recovered the cluster itself.
func restorationOf(ev evidence.Evidence) (record evidence.Restoration) {
	switch {
	case ev.Restoration != nil:
		return *ev.Restoration
	case ev.Runbook != nil:
		record.Started = true
		record.InUse = ev.Runbook.ReadOnly
		record.Compacted = ev.Runbook.CompactedTo
		if record.Compacted > 0 {
			record.Revision = ev.Canary.Revision - 1
		}
		if o := ev.Origin; o != nil && !o.Shared && rulesOf(ev.Format).judgesRecoveriesAlike {
			record.Revision = min(record.Revision, o.Revision)
		}
	case ev.OwnCode != nil:
		record.BumpedTo = ev.OwnCode.BumpedTo
		if ev.Backup != nil {
			record.Compacted = ev.Backup.Compacted
		}
	}
	return record
}

// checkMostKeysKept makes an otherwise correct restore inconclusive if a runbook has deleted most of the backup's keys.
func (j *judge) checkMostKeysKept() {
	run := j.ev.Runbook
	if j.findings.rules.hasRestoration || run == nil || run.ReadOnly || j.findings.outcomes[verdict.Damaged] {
		return
	}
	if run.Left > 0 && run.Deleted > run.Left { // see checkAnyKeyLeft for the rest
		j.findings.skip(noClaim, verdict.Finding{Kind: verdict.NoEvidence, Do: findDeletedKeys}, deletedOrExpired,
			run.Left, human.Plural(run.Left+run.Deleted, "key"), run.Program)
	}
}

// warnOfUncompared adds the warnings of evidence in format 9.
func (j *judge) warnOfUncompared() {
	o := j.ev.OwnCode
	if o.Uncompared > 0 && !j.hasLedger() {
		j.findings.hazard("the restore was not verified for %s that changed after the backup had started, "+
			"because the application's writes were not recorded", human.Plural(o.Uncompared, "key"))
	}
	if o.LaterAuth {
		j.findings.hazard("the restored users and roles were not compared with the old cluster's, because they changed after the backup started")
	}
}

// hashRangeDiffers reports whether evidence in an earlier format excuses a member's HashKV because it covers different revisions than the
// backup's. That happens if the user's runbook compacted the restored cluster: until it is restarted, etcd responds to a request for the
// compacted revision with the hash that it computed before the compaction.
func (j *judge) hashRangeDiffers(m evidence.Member) bool {
	if rulesOf(j.ev.Format).requiresHashRange {
		return false
	}
	comparedWithBackup := j.ev.Backup != nil && !j.ref.compactedAfterRestore()
	rangeKnown := m.HashFrom != 0
	return j.ev.Runbook != nil && comparedWithBackup && rangeKnown && !compare.SameCompactRevision(m.HashFrom, j.ev.Backup.HashFrom)
}
