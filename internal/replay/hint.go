package replay

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/wal"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// WritesAfter returns the number of write requests that follow a backup in the WAL in dir, which is a data directory or a WAL directory.
// It returns 0 if there is no readable WAL, if that WAL's member is not in the backup, or if the WAL does not reach back to the backup.
func WritesAfter(backup recovery.Source, dir string) (writes int) {
	dirs := walDirOf(dir)
	if len(dirs) == 0 {
		return 0
	}
	log, err := wal.Open(dirs[0])
	if err != nil {
		return 0
	}
	defer log.Close()
	first, last := log.Span(backup.RaftIndex + 1)
	if first == 0 || !slices.Contains(backup.MemberIDs(), log.Member) {
		return 0
	}
	_ = log.Read(backup.RaftIndex+1, last, func(e wal.Entry) error { // after an error, the count so far is still true
		if e.Kind() == wal.KeyRequest {
			writes++
		}
		return nil
	})
	return writes
}
