package worker

import (
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// recordOverheadBytes is roughly what a record needs besides its key and value: a leaf element, a revision and the other protobuf fields.
const recordOverheadBytes = 48

// spaceMeter measures the space that a compaction and a defragmentation would reclaim.
type spaceMeter struct {
	allBytes  int64 // of all records
	liveBytes int64 // of the last record of each live key
}

// add counts a record. isLast reports whether it is its key's last record.
func (m *spaceMeter) add(v keyVersion, isLast bool) {
	size := recordOverheadBytes + int64(len(v.Key)) + v.ValueBytes
	m.allBytes += size
	if isLast && !v.Delete {
		m.liveBytes += size
	}
}

// finish sets the sizes in contents. It counts the pages in use, because etcd does not store bbolt's list of free pages.
func (m *spaceMeter) finish(tx *bolt.Tx, contents *recovery.Contents) error {
	const fixedPages = 3 // two meta pages and the root bucket
	free := tx.Size() - fixedPages*int64(tx.DB().Info().PageSize)
	err := tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
		if bucket == nil {
			return nil
		}
		stats := bucket.Stats()
		allocated := int64(stats.BranchAlloc) + int64(stats.LeafAlloc)
		free -= allocated
		if string(name) == string(schema.Key.Name()) && m.allBytes > 0 {
			contents.OldRevisionBytes = int64(float64(allocated) * float64(m.allBytes-m.liveBytes) / float64(m.allBytes))
		}
		return nil
	})
	contents.FreeBytes = max(free, 0)
	return err
}
