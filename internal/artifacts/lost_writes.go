package artifacts

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// CountLostWrites returns how many of the lost writes a copy of the old cluster at the given revision contains. Lease grants have no
// revision of their own, and are not counted.
func (f Folder) CountLostWrites(revision int64) (count int64, err error) {
	file, err := os.Open(f.lostWrites())
	if err != nil {
		return 0, fmt.Errorf("read lost writes: %w", err)
	}
	defer file.Close() //nolint:errcheck // read-only
	for decoder := json.NewDecoder(file); decoder.More(); {
		var write ledger.Entry
		if err := decoder.Decode(&write); err != nil {
			return 0, fmt.Errorf("read lost writes: %w", err)
		}
		if write.Owns && write.Revision <= revision {
			count++
		}
	}
	return count, nil
}
