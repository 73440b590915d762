package verify

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// older sums up the changes of a key at or below the compaction point, where the ledger is the only record.
type older struct {
	last        *op  // the last acknowledged change
	atMod       *op  // the acknowledged change at the mod revision in the keyspace
	perhapsPut  bool // an unknown write may have put the value in the keyspace
	perhapsGone bool // an unknown write may have deleted the key, or attached it to a lease that may have expired
	doubtful    bool // an unknown write or an expired lease may have changed the fields below
	there       bool // the key existed at the compaction point, with this create revision and version
	create      int64
	version     int64
}

// did applies an acknowledged change.
func (o *older) did(e op) {
	switch {
	case e.Version > 0:
		o.there, o.create, o.version = true, e.Create, e.Version
	case e.Change.Delete:
		o.there, o.create, o.version = false, 0, 0
	case o.there:
		o.version++
	default:
		o.there, o.create, o.version = true, e.Rev, 1
	}
	o.doubtful = o.doubtful || e.Change.Lease != 0
}

// recall sums up the older changes of a key.
func recall(early *ledger.Cursor[op], key ledger.Key, found *ledger.KeyValue) older {
	var o older
	early.Skip(func(e op) bool { return e.Key < key })
	for early.OK && early.Head.Key == key {
		e := early.Take()
		if e.Unknown {
			o.doubtful = true
			o.perhapsGone = o.perhapsGone || e.Change.Delete || e.Change.Lease != 0
			o.perhapsPut = o.perhapsPut || found != nil && !e.Change.Delete && e.Rev < found.Mod &&
				e.Change.Digest == found.Digest && e.Change.Lease == found.Lease
			continue
		}
		o.last = &e
		o.did(e)
		if found != nil && e.Rev == found.Mod {
			o.atMod = &e
		}
	}
	return o
}

// checkOlder compares a key without a record above the compaction point with the older writes in the ledger.
func (j *judge) checkOlder(key ledger.Key, found *ledger.KeyValue, o older) {
	if j.bySource() && (found == nil || found.Mod <= j.ref.compacted) {
		return // there is no ledger to compare it with
	}
	if found == nil {
		j.checkGone(key, o)
		return
	}
	f := Finding{Key: key, Revision: found.Mod}
	switch {
	case j.ref.shared && j.ref.renumbered:
		j.checkRenumbered(key, *found, o)
	case found.Mod > j.ref.compacted && j.ref.shared && o.perhapsPut: // by a call of the load that reached the restored cluster
	case found.Mod > j.ref.compacted:
		j.notes.damaged(claimPrefix, f.with(Phantom), "%q is in the keyspace of %s, modified at revision %d, which is not in its history",
			key, j.ref.name(), found.Mod)
	case o.last != nil && o.last.Rev >= found.Mod && o.last.Change.Delete:
		f.Kind, f.Revision = Undeleted, o.last.Rev
		j.notes.damaged(claimPrefix, f, "%q was deleted at revision %d, but is in the keyspace of %s", key, o.last.Rev, j.ref.name())
	case o.last != nil && o.last.Rev > found.Mod:
		f.Kind, f.Revision = Changed, o.last.Rev
		j.notes.damaged(claimPrefix, f, "%q was put last at revision %d; the keyspace of %s shows what revision %d put",
			key, o.last.Rev, j.ref.name(), found.Mod)
	case o.atMod != nil:
		if o.atMod.Change.Digest != found.Digest || o.atMod.Change.Lease != found.Lease {
			j.notes.damaged(claimPrefix, f.with(Changed),
				"%q was put at revision %d with value digest %s and lease %x; the keyspace of %s shows %s and %x",
				key, found.Mod, o.atMod.Change.Digest, o.atMod.Change.Lease, j.ref.name(), found.Digest, found.Lease)
		}
		if !o.doubtful && (o.create != found.Create || o.version != found.Version) {
			j.notes.damaged(claimPrefix, f.with(Changed), "%q in the keyspace of %s has create revision %d and version %d; "+
				"by the acknowledged writes it must have %d and %d", key, j.ref.name(), found.Create, found.Version, o.create, o.version)
		}
	case !o.perhapsPut:
		j.notes.damaged(claimPrefix, f.with(Phantom),
			"%q is in the keyspace of %s, modified at revision %d, which no write in the ledger explains",
			key, j.ref.name(), found.Mod)
	}
}

// checkGone is checkOlder for a missing key. An unknown delete or an expired lease may have removed it.
func (j *judge) checkGone(key ledger.Key, o older) {
	switch {
	case o.last == nil || o.last.Change.Delete || o.perhapsGone:
	case o.last.Change.Lease != 0:
		j.vanished.Add(vanished{Lease: o.last.Change.Lease, Key: key, Rev: o.last.Rev})
	case j.ref.compactedSince():
		j.unsure++
	default:
		j.notes.damaged(claimPrefix, Finding{Kind: Missing, Key: key, Revision: o.last.Rev},
			"%q was put at revision %d and never deleted; it is not in the keyspace of %s", key, o.last.Rev, j.ref.name())
	}
}

func pairOf(r ledger.Record) ledger.KeyValue {
	return ledger.KeyValue{Key: r.Key, Digest: r.Digest, Create: r.Create, Mod: r.Rev, Version: r.Version, Lease: r.Lease}
}

// differ describes the first difference between two pairs of one key; it is empty if they are equal.
func differ(want, got ledger.KeyValue) string {
	switch {
	case want.Digest != got.Digest:
		return fmt.Sprintf("value digest %s instead of %s", got.Digest, want.Digest)
	case want.Mod != got.Mod:
		return fmt.Sprintf("mod revision %d instead of %d", got.Mod, want.Mod)
	case want.Create != got.Create:
		return fmt.Sprintf("create revision %d instead of %d", got.Create, want.Create)
	case want.Version != got.Version:
		return fmt.Sprintf("version %d instead of %d", got.Version, want.Version)
	case want.Lease != got.Lease:
		return fmt.Sprintf("lease %x instead of %x", got.Lease, want.Lease)
	default:
		return ""
	}
}
