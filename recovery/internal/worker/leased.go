package worker

import (
	"bytes"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// leasedExamples is the maximum length of recovery.Source.LeasedExamples.
const leasedExamples = 5

// leasedKeys maps each live key that has a lease to the lease's ID. It omits the keys of a Kubernetes API server.
type leasedKeys map[string]int64

// add processes the next record. Records must be passed in revision order.
func (l leasedKeys) add(r rawRecord) {
	if r.tombstone || r.kv.Lease == 0 || isLeasedByAPIServer(r.kv.Value) {
		delete(l, string(r.kv.Key))
		return
	}
	l[string(r.kv.Key)] = r.kv.Lease
}

// isLeasedByAPIServer reports whether a leased value is a Kubernetes object. An API server attaches leases to Events and to the Endpoints
// that announce it, and stores them as JSON if its --storage-media-type says so.
func isLeasedByAPIServer(value []byte) bool {
	return isFromAPIServer(value) ||
		bytes.HasPrefix(value, []byte(`{"kind":"Event","apiVersion":`)) ||
		bytes.HasPrefix(value, []byte(`{"kind":"Endpoints","apiVersion":`))
}

// describe fills in the manifest fields about leased keys.
func (l leasedKeys) describe(tx *bolt.Tx, source *recovery.Source) error {
	if len(l) == 0 {
		return nil
	}
	leases, err := leasesOf(tx)
	if err != nil {
		return err
	}
	ttls := make(map[int64]int64, len(leases))
	for _, lease := range leases {
		ttls[lease.ID] = lease.TTL
	}
	source.LeasedKeys = int64(len(l))
	for key, lease := range l {
		source.LongestTTL = max(source.LongestTTL, ttls[lease])
		if at, _ := slices.BinarySearch(source.LeasedExamples, ledger.Key(key)); at < leasedExamples {
			examples := slices.Insert(source.LeasedExamples, at, ledger.Key(key))
			source.LeasedExamples = examples[:min(len(examples), leasedExamples)]
		}
	}
	return nil
}
