package verify

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// FindOriginOfLoad finds the last acknowledged write of a load that a restored cluster has, from the keys of the load there. first is
// the revision of the first write to that cluster.
func FindOriginOfLoad(
	load ledger.Stream[ledger.Entry], restored ledger.Stream[ledger.KeyValue], first int64, scratch ledger.Scratch,
) (Origin, error) {
	found := Origin{Revision: emptyStore}
	ops, turns := ledger.NewSorter(opsByKey, scratch), ledger.NewSorter(func(a, b turn) int { return cmp.Compare(a.Rev, b.Rev) }, scratch)
	for e, err := range load {
		if err != nil {
			return found, err
		}
		w, unknown := write{Rev: e.Revision, Effects: effects(e.Changes)}, e.Outcome == ledger.Unknown
		if unknown || e.Owns {
			addOps(ops, w, unknown)
		}
	}
	changes, keys := ledger.NewCursor(ops.Sorted()), ledger.NewCursor(inOrder(restored, byKey, "restored keyspace"))
	defer changes.Stop()
	defer keys.Stop()
	for changes.OK || keys.OK {
		key := keys.Head.Key
		if !keys.OK || changes.OK && changes.Head.Key < key {
			key = changes.Head.Key
		}
		var all []op
		for changes.OK && changes.Head.Key == key {
			all = append(all, changes.Take())
		}
		for _, t := range found.turnsOf(all, takePair(keys, key)) {
			turns.Add(t)
		}
	}
	return found, cmp.Or(changes.Err, keys.Err, found.chooseTurn(turns, first))
}

// turn is an acknowledged change with which a key begins to fit the restored one (1), or no longer fits it (-1).
type turn struct {
	Rev int64
	Fit int
	// Doubtful is set if the change is not in the restored cluster, although it may have been undone there.
	Doubtful bool
}

// turnsOf compares the changes of a key with the restored one, which is nil if it is absent.
func (o *Origin) turnsOf(changes []op, pair *ledger.KeyValue) (turns []turn) {
	perhapsGone, put := false, -1
	for i, c := range changes {
		perhapsGone = perhapsGone || c.Unknown && c.Change.Delete
		if pair != nil && !c.Unknown && c.Change.Digest == pair.Digest {
			put = i
		}
	}
	if pair != nil {
		o.Keys++
	}
	if put >= 0 {
		o.Known++
		o.Renumbered = o.Renumbered || changes[put].Rev != pair.Mod
	}
	fitted := put < 0
	for i, c := range changes {
		if c.Unknown {
			continue
		}
		t, fits := turn{Rev: c.Rev}, i == put
		switch {
		case pair == nil:
			fits = c.Change.Delete || c.Change.Lease != 0 || perhapsGone
			t.Doubtful = !c.Change.Delete
		case put < 0: // a write of unknown outcome has put it
			fits = c.Rev < pair.Mod
		}
		if fits != fitted {
			if t.Fit = -1; fits {
				t.Fit = 1
			}
		}
		fitted = fits
		turns = append(turns, t)
	}
	return turns
}

// chooseTurn sets Revision to that of the write after which most keys fit: of several the last one, up to a doubtful change.
func (o *Origin) chooseTurn(turns *ledger.Sorter[turn], first int64) error {
	all := ledger.NewCursor(turns.Sorted())
	defer all.Stop()
	fitting, most, doubtful := 0, 0, false
	for all.OK && (all.Head.Rev < first || o.Renumbered) {
		rev := all.Head.Rev
		for all.OK && all.Head.Rev == rev {
			t := all.Take()
			fitting, doubtful = fitting+t.Fit, doubtful || t.Doubtful
		}
		if fitting > most || fitting == most && !doubtful {
			most, o.Revision, doubtful = fitting, rev, false
		}
	}
	return all.Err
}
