package verify

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// mergeJoin walks two sorted lists in step. It calls visit for each pair of equal values, passing nil for a value that one list lacks.
func mergeJoin[A, B any](a []A, b []B, compare func(A, B) int, visit func(*A, *B)) {
	for len(a) > 0 || len(b) > 0 {
		var order int
		switch {
		case len(b) == 0:
			order = -1
		case len(a) == 0:
			order = 1
		default:
			order = compare(a[0], b[0])
		}
		var left *A
		var right *B
		if order <= 0 {
			left = &a[0]
			a = a[1:]
		}
		if order >= 0 {
			right = &b[0]
			b = b[1:]
		}
		visit(left, right)
	}
}

func compareKeys(c ledger.Change, r ledger.Record) int { return cmp.Compare(c.Key, r.Key) }

// overlap counts the keys that are both in the changes and in the records.
func overlap(changes []ledger.Change, records []ledger.Record) int {
	n := 0
	mergeJoin(changes, records, compareKeys, func(c *ledger.Change, r *ledger.Record) {
		if c != nil && r != nil {
			n++
		}
	})
	return n
}

// explains reports whether a write with unknown outcome could have produced exactly these records: all of its puts and any of its deletes.
// A delete of an absent key leaves no record.
func explains(changes []ledger.Change, records []ledger.Record) bool {
	fits := len(records) > 0
	mergeJoin(changes, records, compareKeys, func(c *ledger.Change, r *ledger.Record) {
		switch {
		case c == nil:
			fits = false
		case r == nil:
			fits = fits && c.Delete
		default:
			fits = fits && recordMatches(*c, *r)
		}
	})
	return fits
}

// partOf reports whether the records are some, but not all, of the changes of a transaction.
func partOf(changes []ledger.Change, records []ledger.Record) bool {
	part := len(records) < len(changes)
	mergeJoin(changes, records, compareKeys, func(c *ledger.Change, r *ledger.Record) {
		if r != nil {
			part = part && c != nil && recordMatches(*c, *r)
		}
	})
	return part
}

// recordMatches reports whether the record is the result of the change. Both must have the same key.
func recordMatches(c ledger.Change, r ledger.Record) bool {
	if c.Delete || r.Delete {
		return c.Delete == r.Delete
	}
	return c.Digest == r.Digest && c.Lease == r.Lease
}
