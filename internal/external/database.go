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

// ReadDatabase saves and inspects the database of the member that is compared with the backup, if the verdict depends on facts that the API
// does not expose. dir holds the temporary copy.
//
// It adds to r.Recovery.StillListed the backup's members that are still listed in the database although they are not in the cluster. This
// means that the backup was copied rather than restored, and etcd will load those members when it restarts.
//
// The caller sets seemsCompacted if the member cannot serve the backup's revision. A compaction after the restore has that effect, but so
// does a restore with a revision bump, and only the database distinguishes the two. ReadDatabase reports whether the member was really
// compacted. If it does not read the database, it returns seemsCompacted.
func (r Restored) ReadDatabase(
	ctx context.Context, source recovery.Source, worker offline.Worker, dir string, seemsCompacted bool,
) (_ bool, err error) {
	member := r.Current.From
	absentIDs := slices.DeleteFunc(source.MemberIDs(), func(id identity.MemberID) bool { return fetch.Listed(member.List, id) != nil })
	// A restore resets the Raft log, and each later revision takes at least one Raft entry. If the member has gained more revisions since
	// the backup than it has applied entries, its revision must have been bumped.
	bumped := member.Revision-int64(member.Applied) > source.RestorePoint
	// A copied data directory continues the backup's Raft log, so it has an entry for every revision since the backup.
	newRevisions := uint64(max(member.Revision-source.RestorePoint, 0))
	continuesLog := source.RaftIndex > 0 && member.Applied+1 >= source.RaftIndex+newRevisions
	maybeCopied := len(absentIDs) > 0 && continuesLog
	maybeOnlyBumped := seemsCompacted && bumped
	if !maybeCopied && !maybeOnlyBumped {
		return seemsCompacted, nil
	}
	path := filepath.Join(dir, "restored.db")
	if err := r.Current.Save(ctx, member, path); err != nil {
		return seemsCompacted, err
	}
	defer func() { err = errors.Join(err, os.Remove(path)) }()
	database, err := offline.Check(ctx, worker, recovery.SavedSnapshot, path)
	if err != nil {
		return seemsCompacted, err
	}
	for _, old := range database.Members {
		if slices.Contains(absentIDs, old.ID) && database.StorageVersion != "" { // a stale list is harmless before etcd 3.6
			r.Recovery.StillListed = append(r.Recovery.StillListed, cmp.Or(old.Name, old.ID.String()))
		}
	}
	return seemsCompacted && database.BumpedTo != database.Compacted, nil
}
