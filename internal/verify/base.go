package verify

import (
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Base is the content of the cluster when the workload started. The cluster was compacted to Revision at that time. Base is zero for a
// cluster that started empty.
type Base struct {
	Revision int64     `json:"revision"`
	At       time.Time `json:"at"` // when the leases were read
	// Keyspace holds every key at Revision, sorted by key. Leases holds every lease, sorted by ID.
	Keyspace ledger.Stream[ledger.KeyValue] `json:"-"`
	Leases   ledger.Stream[ledger.Lease]    `json:"-"`
}

// addBase indexes the base as if the ledger started with the last write of each key and the grant of each lease.
func (idx *ledgerIndex) addBase(base *Base) error {
	if base == nil {
		return nil
	}
	if idx.ref.compacted < base.Revision {
		return fmt.Errorf("history starts at revision %d, before the workload started at revision %d", idx.ref.compacted, base.Revision)
	}
	for pair, err := range orEmpty(base.Keyspace) {
		if err != nil {
			return err
		}
		change := ledger.Change{Key: pair.Key, Digest: pair.Digest, Lease: pair.Lease}
		idx.compactedChanges.Add(keyChange{Key: pair.Key, Rev: pair.Mod, Change: change, Create: pair.Create, Version: pair.Version})
	}
	for lease, err := range orEmpty(base.Leases) {
		if err != nil {
			return err
		}
		remaining := min(lease.Left, lease.TTL)
		earliest := base.At.Add(time.Duration(remaining) * time.Second)
		idx.grants.Add(grant{Lease: lease.ID, Earliest: earliest.UnixNano(), Acknowledged: true, TTL: remaining})
	}
	return nil
}
