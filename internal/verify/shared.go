package verify

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// fromShared leaves the ledger as the only record of the old cluster: other clients have written to it, too, and a compaction may have
// removed the history of the load. So the members are compared by the keys of the load.
func (r *reference) fromShared(o *Origin) {
	r.shared, r.renumbered = true, o.Renumbered
	r.revision, r.compacted, r.history = o.Revision, o.Revision, orEmpty[ledger.Record](nil)
}

// isShared reports whether other clients write to the cluster, too.
func (j *judge) isShared() bool { return j.ref != nil && j.ref.shared }

// checkShared checks what a load beside other clients can tell of a restore.
func (j *judge) checkShared() {
	if !j.isShared() {
		return
	}
	j.compared.Revisions = j.book.earlier // each by its keys
	if !j.ev.Identity.Fresh {
		return
	}
	o, first := j.ev.Origin, j.ev.Canary.Revision
	switch {
	case o.Known > 0: // calls of the load may have reached the restored cluster, too
	case o.Empty:
		j.notes.damaged(claimPrefix, Finding{Kind: NotRestored, Revision: first},
			"the cluster came back empty: all %d writes are lost, and all data from before them", j.loss.Writes)
	default:
		j.notes.doubted(claimPrefix, Finding{Kind: NoEvidence, Revision: first}, "none of the %d writes is there: the cluster came back "+
			"empty, or was restored to a time before them; save the backup when the load is ready", j.loss.Writes)
	}
	if first <= j.book.highest {
		j.notes.hazard("clients that watch miss changes: the restored cluster goes on at revision %d, and clients had seen revision %d; "+
			"restore with --bump-revision 1000000000 --mark-compacted", first, j.book.highest)
	}
}

// emptyStore is the revision of an etcd store without any write.
const emptyStore = 1

// checkRenumbered compares the value of a key whose revisions are not those of the old cluster.
func (j *judge) checkRenumbered(key ledger.Key, found ledger.KeyValue, o older) {
	if o.perhapsPut {
		return
	}
	if o.last != nil && !o.last.Change.Delete && o.last.Change.Digest == found.Digest {
		if o.last.Change.Lease != 0 && found.Lease == 0 {
			j.notes.damaged(claimPrefix, Finding{Kind: Changed, Key: key, Revision: found.Mod},
				"%q was put with a lease, and has none in the keyspace of %s: it never expires", key, j.ref.name())
		}
		return
	}
	j.notes.damaged(claimPrefix, Finding{Kind: Changed, Key: key, Revision: found.Mod},
		"%q has the value digest %s in the keyspace of %s, which is not the last one that was put", key, found.Digest, j.ref.name())
}

// sharedClaim says how much of the ledger was compared.
func (j *judge) sharedClaim() Claim {
	text := fmt.Sprintf("%d acknowledged writes up to revision %d checked by their keys", j.book.earlier, j.ref.revision)
	if n := j.notes.damage[claimPrefix]; n > 0 {
		text += fmt.Sprintf(", %d findings", n)
	}
	return j.notes.claim(claimPrefix, text)
}
