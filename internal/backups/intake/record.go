package intake

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// recordedOrder is a backup's position among those that the backup command has saved from one cluster. Unlike the time in the backup's
// name, it does not depend on a clock. The zero value means that there is no record.
type recordedOrder struct {
	series   string
	sequence int64
	// keys is the number of keys without a lease, or nil if it is unknown.
	keys *int64
	// If the revision is below the previous backup's, isRewound means that it has gone back, and isBehind that the member was lagging.
	isRewound bool
	isBehind  bool
	// hadNoVerdict is set for an unverified snapshot that has not failed its verification.
	hadNoVerdict bool
}

// readRecordedOrder reads the record that internal/ops/backupdir keeps for a file. It ignores a record that cannot be read, or that
// describes a file that has since been replaced.
func readRecordedOrder(path string, size int64) recordedOrder {
	const maxRecordBytes = 64 << 10
	for _, kind := range []string{".json", ".unverified"} {
		var record struct {
			Source   struct{ Cluster, Host string }
			Sequence int64
			Checksum []byte
			Unleased *int64 `json:"unleasedKeys"`
			Rewound  bool
			Behind   bool
			Failed   bool
		}
		text := readRange(filepath.Join(filepath.Dir(path), ".etcd-drill", filepath.Base(path)+kind), 0, maxRecordBytes)
		if json.Unmarshal(text, &record) != nil || len(record.Checksum) == 0 {
			continue
		}
		if bytes.Equal(record.Checksum, readRange(path, size-sha256.Size, sha256.Size)) {
			return recordedOrder{
				series:       record.Source.Cluster + kind + record.Source.Host,
				sequence:     record.Sequence,
				keys:         record.Unleased,
				isRewound:    record.Rewound,
				isBehind:     record.Behind,
				hadNoVerdict: kind == ".unverified" && !record.Failed,
			}
		}
	}
	return recordedOrder{}
}

// readRange returns as much of a range of a regular file as it can read.
func readRange(path string, offset, length int64) []byte {
	if !isFile(path) {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()                                               //nolint:errcheck // read-only
	data, _ := io.ReadAll(io.NewSectionReader(file, offset, length)) // the caller rejects incomplete data
	return data
}

// sortByRecords puts the backups of each recorded series into their true order, newest first.
func sortByRecords(backups []*Backup) {
	sortGroups(backups, func(b *Backup) string { return b.recorded.series }, func(series []*Backup) {
		slices.SortStableFunc(series, func(a, b *Backup) int { return cmp.Compare(b.recorded.sequence, a.recorded.sequence) })
	})
}
