package verify

import (
	"cmp"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// vanished is a missing key that was last put with a lease, at or below the compaction point. It may only be missing if the lease has
// expired.
type vanished struct {
	Lease int64
	Key   ledger.Key
	Rev   int64
}

func newVanished(scratch ledger.Scratch) *ledger.Sorter[vanished] {
	return ledger.NewSorter(func(a, b vanished) int {
		return cmp.Or(cmp.Compare(a.Lease, b.Lease), cmp.Compare(a.Key, b.Key))
	}, scratch)
}

// strikeTakes is an upper bound for the time from the first signal to the loss of quorum.
const strikeTakes = 10 * time.Minute

// ceased returns a time after which the source cannot have changed, because a cluster without quorum commits nothing. It is in nanoseconds
// since 1970, or 0 if unknown.
func (j *judge) ceased() int64 {
	if j.ev.Source == nil && !j.isShared() || !j.ev.Outage.QuorumLost || j.ev.Outage.SignalAt.IsZero() {
		return 0
	}
	return j.ev.Outage.SignalAt.Add(strikeTakes).UnixNano()
}

// checkVanished reports each vanished key whose lease cannot have expired: a lease that the source still holds, or one whose TTL had not
// passed before the last change of the source.
func (j *judge) checkVanished() error {
	if j.vanished.Len() == 0 {
		return nil
	}
	var leases ledger.Stream[ledger.Lease]
	if side := j.sideOf(); side != nil && side.state != nil {
		leases = inOrder(orEmpty(side.leases), byLease, "leases of "+side.name)
	}
	held, grants := ledger.NewCursor(leases), ledger.NewCursor(j.book.grants.Sorted())
	defer held.Stop()
	defer grants.Stop()
	var granted grant
	for v, err := range j.vanished.Sorted() {
		if err != nil {
			return err
		}
		held.Skip(func(l ledger.Lease) bool { return l.ID < v.Lease })
		for ; grants.OK && grants.Head.Lease <= v.Lease; grants.Advance() {
			if granted.Lease != grants.Head.Lease || !granted.Revoked {
				granted = grants.Head
			}
		}
		var why string
		switch {
		case held.OK && held.Head.ID == v.Lease && held.Head.TTL > 0:
			why = "is still held"
		case granted.Lease == v.Lease && j.ceased() > 0 && granted.Earliest > j.ceased():
			why = "cannot have expired yet"
		default:
			continue
		}
		j.notes.damaged(claimPrefix, Finding{Kind: Missing, Key: v.Key, Revision: v.Rev},
			"%q was put at revision %d with lease %s, which %s, and never deleted; it is not in the keyspace of %s",
			v.Key, v.Rev, leaseID(v.Lease), why, j.ref.name())
	}
	return cmp.Or(held.Err, grants.Err)
}
