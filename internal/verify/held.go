package verify

import (
	"cmp"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Taken says from which member a source was taken, and when. It is zero in drills of older versions.
type Taken struct {
	// From is the member that a snapshot was saved from; 0 for a copied database, which lacks what the member had not flushed.
	From identity.MemberID `json:"from,omitempty"`
	Name string            `json:"name,omitempty"` // of that member
	// At is when the member was asked, or the copy began.
	At time.Time `json:"at,omitzero"`
}

// hadAcknowledged tells whether the member had acknowledged the entry before it was asked for the snapshot. It answers a write when it has
// applied it (server/etcdserver/v3_server.go, processInternalRaftRequestOnce), so its snapshot holds the write.
func (t Taken) hadAcknowledged(e ledger.Entry) bool {
	return t.From != 0 && e.Member == t.From && e.Return.Before(t.At)
}

// checkOutdated finds a lost write that the snapshot must hold.
func (j *judge) checkOutdated(e ledger.Entry) {
	if j.ev.Source == nil || !j.ev.Source.Taken.hadAcknowledged(e) {
		return
	}
	f := Finding{Kind: Outdated, Revision: e.Revision}
	what := string(e.Op)
	if e.Op == ledger.OpGrant {
		what = "grant of lease " + leaseID(e.Lease)
	} else if changes := effects(e.Changes); len(changes) > 0 {
		f.Key = changes[0].Key
	}
	j.notes.damaged(
		claimPrefix,
		f,
		"the snapshot ends at revision %d and lacks a %s that %s had acknowledged at revision %d, %s before it was saved",
		j.ref.revision,
		what,
		j.ev.Source.Taken.Name,
		e.Revision,
		j.ev.Source.Taken.At.Sub(e.Return).Round(time.Millisecond),
	)
}

// revokedFirst sorts grants and revocations by lease. The revocations of a lease come first.
func revokedFirst(a, b ledger.Entry) int {
	return cmp.Or(cmp.Compare(a.Lease, b.Lease), -cmp.Compare(a.Op, b.Op))
}

// endedBefore is how long before the source was taken a lease must still have had to run, to be certainly in it.
const endedBefore = time.Minute

// checkGranted requires the source to contain every acknowledged lease, unless the lease may have expired or the ledger records its
// revocation. A grant does not advance the revision: its response carries the revision of the preceding write
// (server/etcdserver/apply/backend.go, LeaseGrant). A missing lease is therefore corruption only if the source contains a later revision.
// Otherwise the backup may have been taken before the grant, which is then a lost write.
func (j *judge) checkGranted(want *side) error {
	if j.ev.Source.Taken.At.IsZero() || !j.book.usable() {
		return nil
	}
	held := ledger.NewCursor(inOrder(orEmpty(want.leases), byLease, "leases of "+want.name))
	defer held.Stop()
	revoked := int64(0)
	for e, err := range j.book.granted.Sorted() {
		if err != nil {
			return err
		}
		if e.Op == ledger.OpRevoke {
			revoked = e.Lease
		}
		if e.Lease == revoked {
			continue
		}
		held.Skip(func(l ledger.Lease) bool { return l.ID < e.Lease })
		ends := e.Call.Add(time.Duration(e.TTLSeconds) * time.Second)
		if held.OK && held.Head.ID == e.Lease && held.Head.TTL > 0 || ends.Before(j.ev.Source.Taken.At.Add(endedBefore)) {
			continue
		}
		if e.Revision < j.ref.revision { // a write came after the grant, and is there
			j.notes.damaged(claimState, Finding{Kind: Missing, Revision: e.Revision},
				"%s ends at revision %d and does not have lease %s, which was granted at revision %d. "+
					"Its TTL had not passed, and the ledger records no revocation",
				want.name, j.ref.revision, leaseID(e.Lease), e.Revision)
			continue
		}
		j.checkOutdated(e)
		j.loss.Writes++
		j.loss.Leases++
		if err := j.reportLost(e); err != nil {
			return err
		}
	}
	return held.Err
}
