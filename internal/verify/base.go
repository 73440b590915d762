package verify

import (
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Base is what a cluster held when the load began, at a revision that was compacted then. It is zero for a cluster that began empty.
type Base struct {
	Revision int64     `json:"revision"`
	At       time.Time `json:"at"` // when its leases were read
	// Keyspace and Leases are as in Member.
	Keyspace ledger.Stream[ledger.KeyValue] `json:"-"`
	Leases   ledger.Stream[ledger.Lease]    `json:"-"`
}

// begin enters the base into the book, as if the ledger began with the last write of each key and the grant of each lease.
func (b *ledgerIndex) begin(base *Base) error {
	if base == nil {
		return nil
	}
	if b.ref.compacted < base.Revision {
		return fmt.Errorf("the history begins at revision %d, before the load, which began at %d", b.ref.compacted, base.Revision)
	}
	for pair, err := range orEmpty(base.Keyspace) {
		if err != nil {
			return err
		}
		change := ledger.Change{Key: pair.Key, Digest: pair.Digest, Lease: pair.Lease}
		b.early.Add(op{Key: pair.Key, Rev: pair.Mod, Change: change, Create: pair.Create, Version: pair.Version})
	}
	for lease, err := range orEmpty(base.Leases) {
		if err != nil {
			return err
		}
		left := min(lease.Left, lease.TTL)
		earliest := base.At.Add(time.Duration(left) * time.Second)
		b.grants.Add(grant{Lease: lease.ID, Earliest: earliest.UnixNano(), Acknowledged: true, TTL: left})
	}
	return nil
}
