package memberfiles

import (
	"errors"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// IsV2Backup reports whether the files are a backup from which etcd's old backup command has removed all v3 data. Their WAL is valid, but
// does not show that it has lost the writes. See recovery.ErrV2Backup.
func (f *Files) IsV2Backup() bool {
	if f.Database != nil && !f.Database.IsCorrupt() {
		return false
	}
	if f.Database != nil && errors.Is(f.Database.Err, recovery.ErrV2Backup) {
		return true
	}
	// Every cluster's first entry adds a member, and the backup command removes such entries. With --with-v3, it keeps the writes.
	isRewritten := f.WAL != nil && f.WAL.First() == 1 && (len(f.WAL.Changes) == 0 || f.WAL.Changes[0].Index > 1)
	return isRewritten && f.WritesAfter(0) == 0
}
