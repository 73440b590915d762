package verify

import (
	"cmp"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func byRevision(a, b ledger.Record) int {
	return cmp.Or(cmp.Compare(a.Rev, b.Rev), cmp.Compare(a.Sub, b.Sub))
}

func byKeyAndRevision(a, b ledger.Record) int {
	return cmp.Or(cmp.Compare(a.Key, b.Key), byRevision(a, b))
}

func byKey(a, b ledger.KeyValue) int { return cmp.Compare(a.Key, b.Key) }

// sortedByKey returns a sorted copy of the records of a transaction, which has at most one record for each key.
func sortedByKey(records []ledger.Record) []ledger.Record {
	if len(records) < 2 {
		return records
	}
	sorted := slices.Clone(records)
	slices.SortFunc(sorted, byKeyAndRevision)
	return sorted
}

// effects returns the changes that must leave a record in the history, sorted by key. Repeated deletes of a key are merged, because only
// the first one finds the key.
func effects(changes []ledger.Change) []ledger.Change {
	if len(changes) == 1 && !changes[0].Void {
		return changes
	}
	kept := slices.DeleteFunc(slices.Clone(changes), func(c ledger.Change) bool { return c.Void })
	slices.SortStableFunc(kept, func(a, b ledger.Change) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(kept, func(a, b ledger.Change) bool { return a.Key == b.Key && a.Delete && b.Delete })
}

// anchorOf returns a transaction's anchor: its put with the smallest key, by which transactions are sorted. The changes must be sorted by
// key. ok is false if there is no put.
func anchorOf(changes []ledger.Change) (anchor ledger.Change, ok bool) {
	for _, c := range changes {
		if !c.Delete {
			return c, true
		}
	}
	return ledger.Change{}, false
}
