package verify

import "github.com/etcd-drill/etcd-drill/internal/ledger"

// compactedSince reports whether the restored cluster was compacted after its first write. Its members then no longer have the restore
// point, and only their current keys can be compared.
func (r *reference) compactedSince() bool { return r.since > 0 }

// readAt returns the revision at which the members are read.
func (r *reference) readAt() int64 { return max(r.shown, r.since) }

// fromRunbook adjusts the reference if a runbook compacted the restored cluster. The members' HashKV values are then compared with each
// other, because the backup has no hash for their revision.
func (r *reference) fromRunbook(ev Evidence) {
	if ev.Runbook == nil || ev.Runbook.CompactedTo == 0 || len(ev.Restored) == 0 {
		return
	}
	r.since = ev.Runbook.CompactedTo
	r.hashKV = ev.Restored[ev.referenceAt()].HashKV
	if r.member == "" {
		return
	}
	r.revision = ev.Canary.Revision - 1
	r.shown = r.revision
	r.compacted = r.revision
	r.history = orEmpty[ledger.Record](nil)
	if keys := r.keyspace; keys != nil {
		r.keyspace = func(yield func(ledger.KeyValue, error) bool) {
			for pair, err := range keys {
				if (err != nil || pair.Mod <= r.revision) && !yield(pair, err) {
					return
				}
			}
		}
	}
}

// mayHaveChanged reports whether a member's key was written, or may have been deleted, after the restore. It is always false unless the
// restored cluster was compacted, because the key is otherwise read at the restore point.
func (r *reference) mayHaveChanged(v keyView) bool {
	if !r.compactedSince() {
		return false
	}
	if v.got == nil {
		return v.want != nil
	}
	return v.got.Mod > r.shown
}

// countUnverifiable counts a key of the backup that cannot be compared because it may have changed after the restore. The key is counted
// only for the first member, and not if an expired lease can explain its absence.
func (j *judge) countUnverifiable(member string, v keyView) {
	if v.want != nil && (v.got != nil || v.want.Lease == 0) && member == j.ev.Restored[0].Name {
		j.unsure++
	}
}

// checkUnverifiableKeys makes the verdict inconclusive if some of the backup's keys cannot be compared.
func (j *judge) checkUnverifiableKeys() {
	if j.unsure > 0 {
		j.findings.skip(claimMembers, Finding{Kind: NoEvidence},
			"%s of the backup either changed after the restore or did not get restored. %s compacted the history that would show which. "+
				"Run the compaction after the rehearsal instead", plural(j.unsure, "key"), j.ev.Runbook.Program)
	}
}
