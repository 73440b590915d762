package verify

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// ledgerIndex holds the entries of the ledger, sorted in each order that the judge needs.
type ledgerIndex struct {
	ref     reference
	unended bool
	skipped string // the first gap or duplicate in the sequence of a worker; empty for none
	entries int64
	tally   Tally
	highest int64 // the greatest revision in an acknowledged response
	earlier int64 // acknowledged writes at or below the compaction point
	// lastKept and lastLost are when the last acknowledged write returned, of those up to R and of those above it. Without any up to R,
	// lastKept is the call of the first entry.
	lastKept, lastLost time.Time
	seen               map[int]int64 // by worker: the greatest revision in a response to it so far
	last               map[int]int64 // by worker: the Seq of its last entry

	owned   *ledger.Sorter[write]        // acknowledged, above the compaction point and up to R, by revision
	lost    *ledger.Sorter[ledger.Entry] // acknowledged, above R, by revision
	lostOps *ledger.Sorter[op]           // the changes of the lost writes, by key and revision
	early   *ledger.Sorter[op]           // certain and possible changes at or below the compaction point, by key and revision
	puts    *ledger.Sorter[write]        // unknown writes with at least one put, by anchor
	deletes *ledger.Sorter[candidate]    // unknown writes that only delete, once for each key
	grants  *ledger.Sorter[grant]        // by lease
	granted *ledger.Sorter[ledger.Entry] // acknowledged grants and all revocations, see revokedFirst
}

// write is an acknowledged or unknown entry, without the fields that the judge does not need. Its fields, like those of the types below,
// are exported because a Sorter encodes them with gob.
type write struct {
	Worker int
	Seq    int64
	// Rev is the revision that an acknowledged write owns. For an unknown write it is a lower bound: the greatest revision that its worker
	// had seen before the call.
	Rev     int64
	Return  int64           // nanoseconds since 1970
	Effects []ledger.Change // those that leave a record, by key
}

func (w write) String() string { return fmt.Sprintf("write %d of worker %d", w.Seq, w.Worker) }

// candidate is an unknown write, listed under one of the keys that it may have deleted.
type candidate struct {
	Key   ledger.Key
	Write write
}

// op is one change of one key.
type op struct {
	Key     ledger.Key
	Rev     int64
	Change  ledger.Change
	Unknown bool // the change may not have been made; Rev is then a lower bound, as in write
	// Create and Version are those after the change; 0 if they follow from the changes before.
	Create, Version int64
}

// grant is an acknowledged or unknown grant of a lease, or its revocation.
type grant struct {
	Lease        int64
	Earliest     int64 // the earliest possible expiry, one TTL after the call, in nanoseconds since 1970
	Acknowledged bool
	TTL          int64 // in seconds
	Revoked      bool  // it may end as soon as its revocation was sent, which is Earliest
}

// byLeaseAndEnd puts the revocation of a lease before its grant.
func byLeaseAndEnd(a, b grant) int {
	return cmp.Or(cmp.Compare(a.Lease, b.Lease), cmp.Compare(a.Earliest, b.Earliest))
}

func newBook(ref *reference, scratch ledger.Scratch) *ledgerIndex {
	b := &ledgerIndex{
		ref:  reference{revision: math.MaxInt64}, // without a reference no write counts as lost
		seen: make(map[int]int64), last: make(map[int]int64),
		owned:   ledger.NewSorter(func(a, b write) int { return cmp.Compare(a.Rev, b.Rev) }, scratch),
		lost:    ledger.NewSorter(func(a, b ledger.Entry) int { return cmp.Compare(a.Revision, b.Revision) }, scratch),
		lostOps: ledger.NewSorter(opsByKey, scratch),
		early:   ledger.NewSorter(opsByKey, scratch),
		puts:    ledger.NewSorter(writesByAnchor, scratch),
		deletes: ledger.NewSorter(func(a, b candidate) int {
			return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Write.Rev, b.Write.Rev))
		}, scratch),
		grants:  ledger.NewSorter(byLeaseAndEnd, scratch),
		granted: ledger.NewSorter(revokedFirst, scratch),
	}
	if ref != nil && !ref.unknown() {
		b.ref = *ref
	}
	return b
}

func opsByKey(a, b op) int {
	return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Rev, b.Rev))
}

func writesByAnchor(a, b write) int {
	left, _ := anchorOf(a.Effects)
	right, _ := anchorOf(b.Effects)
	return cmp.Or(cmp.Compare(left.Key, right.Key), cmp.Compare(left.Digest, right.Digest), cmp.Compare(a.Rev, b.Rev))
}

// openBook reads the whole ledger once.
func openBook(ev Evidence, ref *reference, scratch ledger.Scratch) (*ledgerIndex, error) {
	b := newBook(ref, scratch)
	if err := b.begin(ev.Base); err != nil {
		return nil, err
	}
	for e, err := range orEmpty(ev.Ledger) {
		if errors.Is(err, ledger.ErrUnended) {
			b.unended = true
			break
		}
		if err != nil {
			return nil, err
		}
		b.count(e)
		if due := b.last[e.Worker] + 1; e.Seq != due && b.skipped == "" {
			b.skipped = fmt.Sprintf("worker %d: entry %d stands where %d should", e.Worker, e.Seq, due)
		}
		b.last[e.Worker] = e.Seq
		b.add(e)
	}
	return b, nil
}

// usable reports whether the ledger can prove or disprove anything about the data.
func (b *ledgerIndex) usable() bool { return !b.unended && b.entries > 0 }

func (b *ledgerIndex) count(e ledger.Entry) {
	if b.entries++; b.entries == 1 {
		b.lastKept = e.Call
	}
	switch e.Outcome {
	case ledger.Acknowledged:
		b.tally.Acknowledged++
		b.highest = max(b.highest, e.Revision)
		if e.Owns && e.Revision <= b.ref.compacted {
			b.earlier++
		}
		switch {
		case !e.Owns:
		case e.Revision > b.ref.revision:
			b.lastLost = later(b.lastLost, e.Return)
		default:
			b.lastKept = later(b.lastKept, e.Return)
		}
	case ledger.Refused:
		b.tally.Refused++
	default:
		b.tally.Unknown++
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// add puts an entry into the sorters that need it.
func (b *ledgerIndex) add(e ledger.Entry) {
	w := write{Worker: e.Worker, Seq: e.Seq, Rev: b.seen[e.Worker], Return: e.Return.UnixNano(), Effects: effects(e.Changes)}
	acknowledged := e.Outcome == ledger.Acknowledged
	if acknowledged {
		b.seen[e.Worker] = max(w.Rev, e.Revision)
		w.Rev = e.Revision
	}
	switch {
	case e.Outcome == ledger.Refused:
	case e.Op == ledger.OpGrant:
		earliest := e.Call.Add(time.Duration(e.TTLSeconds) * time.Second)
		if acknowledged {
			b.granted.Add(e)
		}
		b.grants.Add(grant{Lease: e.Lease, Earliest: earliest.UnixNano(), Acknowledged: acknowledged, TTL: e.TTLSeconds})
	case e.Op == ledger.OpRevoke:
		b.granted.Add(e)
		b.grants.Add(grant{Lease: e.Lease, Earliest: e.Call.UnixNano(), Revoked: true})
	case !acknowledged:
		b.addUnknown(w)
	case !e.Owns:
	case w.Rev > b.ref.revision:
		b.lost.Add(e)
		addOps(b.lostOps, w, false)
	case w.Rev <= b.ref.compacted:
		addOps(b.early, w, false)
	default:
		b.owned.Add(w)
	}
}

func (b *ledgerIndex) addUnknown(w write) {
	if b.ref.shared {
		w.Rev = 0 // it may have reached the restored cluster, whose revisions are lower
	}
	if w.Rev < b.ref.compacted {
		addOps(b.early, w, true)
	}
	if _, puts := anchorOf(w.Effects); puts {
		b.puts.Add(w)
		return
	}
	for _, c := range w.Effects {
		b.deletes.Add(candidate{Key: c.Key, Write: w})
	}
}

func addOps(sorter *ledger.Sorter[op], w write, unknown bool) {
	for _, c := range w.Effects {
		sorter.Add(op{Key: c.Key, Rev: w.Rev, Change: c, Unknown: unknown})
	}
}
