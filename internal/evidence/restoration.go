package evidence

import "github.com/etcd-drill/etcd-drill/internal/ledger"

// Restoration is the record of a recovery that the user's code or the user has performed. Its revisions come from the recovered database,
// in which a bump leaves a record that compactions keep. It decides what the recovery may have done besides restoring the data.
type Restoration struct {
	// Source is the SHA-256 of the file that has the restored data. It is empty if that file is unknown, or if nothing was restored.
	Source string `json:"source,omitempty"`
	// Revision is the database's revision at which the restored data ends, apart from a bump.
	Revision int64 `json:"revision"`
	// BumpedTo is the revision that a bump since the backup has produced, and BumpedFrom the last one before it that has left a record.
	// Both are 0 without a bump.
	BumpedFrom int64 `json:"bumpedFrom,omitempty"`
	BumpedTo   int64 `json:"bumpedTo,omitempty"`
	// Compacted is the database's compaction point, which a bump sets too, or 0.
	Compacted int64 `json:"compacted,omitempty"`
	// Started is set if the recovery has started the members. Only then may it add keys and leases, as a smoke test does.
	Started bool `json:"started,omitempty"`
	// InUse is set if clients may have changed anything since the recovery.
	InUse bool `json:"inUse,omitempty"`
	// FinalRevision is the revision at which the recovery has left the cluster, and FinalKeys has a member's keys at that revision. They are
	// zero if the cluster is InUse, or if the members were read with everything that the recovery has written.
	FinalRevision int64                          `json:"finalRevision,omitempty"`
	FinalKeys     ledger.Stream[ledger.KeyValue] `json:"-"`
}

// IsOverwritten reports whether the running members can no longer show the restored data by itself, because later writes precede their
// compaction or their bump. Only their keys at the revision Compacted can then be read. r may be nil.
func (r *Restoration) IsOverwritten() bool {
	return r != nil && r.Started && (r.Compacted > max(r.Revision, r.BumpedTo) || r.BumpedFrom > r.Revision)
}

// Bump returns the number of revisions that the bump has added, or 0.
func (r *Restoration) Bump() uint64 { return uint64(r.BumpedTo - r.BumpedFrom) }
