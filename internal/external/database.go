package external

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// ReadDatabase saves and inspects the compared member's database if the verdict depends on facts that the API does not expose. dir holds
// the temporary copy.
//
// It adds to r.Run.StillListed the backup's members that are still listed in the database although they are not in the cluster. This
// means that the backup was copied rather than restored, and etcd will load those members when it restarts.
//
// compacted is whether the member appears to have been compacted past the backup, which a revision bump also causes. The result is true
// only for a real compaction after the restore. If the database is not read, the result equals compacted.
func (r Restored) ReadDatabase(
	ctx context.Context, source recovery.Source, worker offline.Worker, dir string, compacted bool,
) (_ bool, err error) {
	m := r.Current.From
	absent := slices.DeleteFunc(source.MemberIDs(), func(id identity.MemberID) bool { return fetch.Listed(m.List, id) != nil })
	// Each revision takes at least one Raft entry, and a restore resets the Raft log.
	bumped := m.Revision-int64(m.Applied) > source.RestorePoint
	// A copied data directory continues the backup's Raft log, so it has an entry for every revision since the backup.
	newRevisions := uint64(max(m.Revision-source.RestorePoint, 0))
	continuesLog := source.RaftIndex > 0 && m.Applied+1 >= source.RaftIndex+newRevisions
	maybeCopied := len(absent) > 0 && continuesLog
	maybeOnlyMarked := compacted && bumped
	if !maybeCopied && !maybeOnlyMarked {
		return compacted, nil
	}
	path := filepath.Join(dir, "restored.db")
	if err := r.Current.Save(ctx, m, path); err != nil {
		return compacted, err
	}
	defer func() { err = errors.Join(err, os.Remove(path)) }()
	database, err := offline.Check(ctx, worker, recovery.SavedSnapshot, path)
	if err != nil {
		return compacted, err
	}
	for _, old := range database.Members {
		if slices.Contains(absent, old.ID) && database.StorageVersion != "" { // a stale list is harmless before etcd 3.6
			r.Recovery.StillListed = append(r.Recovery.StillListed, cmp.Or(old.Name, old.ID.String()))
		}
	}
	return compacted && database.BumpedTo != database.Compacted, nil
}
