package verify

import "github.com/etcd-drill/etcd-drill/internal/ledger"

// compactedSince reports whether the restored cluster was compacted after its first write. Its members then lack the revision of the
// restore, and only their present keys can be compared.
func (r *reference) compactedSince() bool { return r.since > 0 }

// readAt is the revision at which members are read.
func (r *reference) readAt() int64 { return max(r.shown, r.since) }

// fromRunbook notes that a runbook has compacted the restored cluster. The members are then compared with each other by HashKV, because the
// source has none for their revision.
func (r *reference) fromRunbook(ev Evidence) {
	if ev.Runbook == nil || ev.Runbook.CompactedTo == 0 || len(ev.Restored) == 0 {
		return
	}
	r.since, r.hashKV = ev.Runbook.CompactedTo, ev.Restored[ev.referenceAt()].HashKV
	if r.member == "" {
		return
	}
	r.revision = ev.Canary.Revision - 1
	r.shown, r.compacted, r.history = r.revision, r.revision, orEmpty[ledger.Record](nil)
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

// changedSince reports whether the key was written, or can have been deleted, after the restore. It counts those of the source, which
// cannot be compared.
func (j *judge) changedSince(member string, v keyView) bool {
	switch {
	case !j.ref.compactedSince() || v.got != nil && v.got.Mod <= j.ref.shown || v.got == nil && v.want == nil:
		return false
	case v.want != nil && (v.got != nil || v.want.Lease == 0) && member == j.ev.Restored[0].Name: // otherwise the lease can have ended
		j.unsure++
	}
	return true
}

// checkChangedSince withholds the verdict if keys of the source cannot be compared.
func (j *judge) checkChangedSince() {
	if j.unsure > 0 {
		j.notes.doubted(claimMembers, Finding{Kind: NoEvidence}, "%d keys of the backup were changed or deleted after the restore, or were not "+
			"restored: %s has compacted the history that would tell; compact after the rehearsal", j.unsure, j.ev.Runbook.Program)
	}
}
