package datadir

import (
	"io"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// readHeader returns the first size bytes of a file, or nil if it is shorter or cannot be read.
func readHeader(path string, size int) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // read-only
	header := make([]byte, size)
	if _, err := io.ReadFull(file, header); err != nil {
		return nil
	}
	return header
}

// IsTiny reports whether a file is a bbolt database that has never needed more than a few pages. This distinguishes a database whose
// buckets have not been created yet from a damaged one. The file's size does not, because bbolt allocates space in advance.
func IsTiny(db string) bool {
	const maxPages = 8
	meta := boltpage.ParseMeta(readHeader(db, boltpage.HighWaterEnd), 0)
	return meta.HasMagic && meta.HighWater <= maxPages
}

// WALOwner returns the IDs of the member that wrote the WAL and of its cluster, or zeros if they cannot be read. It takes no lock.
func (l Layout) WALOwner() (member, cluster uint64) {
	p, err := l.resolve()
	if err != nil {
		return 0, 0
	}
	files, _ := p.live().walFiles() // the owner remains unknown
	if len(files) == 0 {
		return 0, 0
	}
	memberID, clusterID := wal.Owner(files[0])
	return uint64(memberID), uint64(clusterID)
}
