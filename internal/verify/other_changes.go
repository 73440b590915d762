package verify

import (
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// OtherChanges is the last reading of what the old cluster had besides the workload's keys. No ledger records the changes to it.
type OtherChanges struct {
	At       time.Time `json:"at"`
	Revision int64     `json:"revision"`
	// AuthRevision grows by one with each change to a user or a role.
	AuthRevision uint64 `json:"authRevision,omitempty"`
	// Keys lists the keys of the test's own clients, in order. It is nil if they were not read.
	Keys []OtherKey `json:"keys,omitzero"`
}

// OtherKey is a key and the revision of its last change.
type OtherKey struct {
	Key ledger.Key `json:"key"`
	Mod int64      `json:"mod"`
}

// countOtherChanges adds the changes outside the ledger that the restored data lacks to the loss. A key counts once.
func (j *judge) countOtherChanges() {
	last := j.ev.OtherChanges
	if last == nil || j.ref == nil || j.ev.Source == nil {
		return
	}
	before := j.loss.Writes
	if state := j.ev.Source.State; state != nil && j.ev.OwnCode == nil && last.AuthRevision > state.Auth.Revision { // see checkLostAuth
		j.loss.Auth = int64(last.AuthRevision - state.Auth.Revision)
		j.loss.Writes += j.loss.Auth
	}
	present := map[ledger.Key]bool{}
	for _, key := range last.Keys {
		present[key.Key] = true
		if key.Mod > j.originalRevision() {
			j.loss.Writes++
		}
	}
	for kv, err := range j.ref.keyspace {
		if err != nil || last.Keys == nil {
			break // the comparison of the keys reports the error
		}
		if wasDeleted := !kv.Key.IsWorkloads() && kv.Lease == 0 && kv.Create <= last.Revision && !present[kv.Key]; wasDeleted {
			j.loss.Writes++
		}
	}
	if taken := j.ev.Source.Taken.At; j.loss.Writes > before && !taken.IsZero() {
		j.loss.Window = max(j.loss.Window, last.At.Sub(taken))
	}
}
