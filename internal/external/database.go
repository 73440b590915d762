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

// ReadDatabase reads the database of the compared member, if a verdict depends on what only that shows. It notes the members of the backup
// that are still listed there and not in the cluster: nobody has restored the backup, and etcd takes its members from there when it starts
// again. compacted is whether the cluster was compacted after the restore; without the database it is what the member says.
func (r Restored) ReadDatabase(
	ctx context.Context, source recovery.Source, worker offline.Worker, dir string, compacted bool,
) (_ bool, err error) {
	m := r.Now.From
	gone := slices.DeleteFunc(source.MemberIDs(), func(id identity.MemberID) bool { return fetch.Listed(m.List, id) != nil })
	// Each revision takes a raft entry, and a restore begins the raft log again.
	bumped := m.Revision-int64(m.Applied) > source.RestorePoint
	copied := len(gone) > 0 && source.RaftIndex > 0 && m.Applied+1 >= source.RaftIndex+uint64(max(m.Revision-source.RestorePoint, 0))
	if !copied && !(compacted && bumped) {
		return compacted, nil
	}
	path := filepath.Join(dir, "restored.db")
	if err := r.Now.Save(ctx, m, path); err != nil {
		return compacted, err
	}
	defer func() { err = errors.Join(err, os.Remove(path)) }()
	database, err := offline.Check(ctx, worker, recovery.SavedSnapshot, path)
	if err != nil {
		return compacted, err
	}
	for _, old := range database.Members {
		if slices.Contains(gone, old.ID) && database.StorageVersion != "" { // before etcd 3.6, the list there does no harm
			r.Run.StillListed = append(r.Run.StillListed, cmp.Or(old.Name, old.ID.String()))
		}
	}
	return compacted && database.BumpedTo != database.Compacted, nil
}
