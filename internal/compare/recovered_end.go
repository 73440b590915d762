package compare

import (
	"cmp"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// RecoveredEnd returns the last revision of a recovered member's history that has the old cluster's data, or 0 if there is none. The
// revisions after it are the runbook's own, such as those of a smoke test that came before the drill's first write.
//
// A record is the old cluster's if old, the old cluster's history, has a change to that key at the same revision. If the restore has
// renumbered the workload's records, the first occurrence of any change in old counts as well. old may be nil, or end early, so a record
// also counts if it creates one of the workload's keys, or if it changes one as the ledger's entries do.
func RecoveredEnd(old, recovered ledger.Stream[ledger.Record], entries ledger.Stream[ledger.Entry]) (int64, error) {
	type change struct {
		key    ledger.Key
		digest string
	}
	unseen := map[change]bool{} // only a backup script writes such keys, so they fit in memory
	for r, err := range ledger.OrEmpty(old) {
		if err != nil {
			return 0, err
		}
		if !r.Key.IsWorkloads() {
			unseen[change{r.Key, r.Digest}] = true
		}
	}
	original := ledger.NewCursor(ledger.OrEmpty(old))
	defer original.Stop()
	isRenumbered := false
	tail := historyTail{changes: map[ledger.Key][]KeyChange{}}
	for r, err := range recovered {
		if err != nil {
			return 0, err
		}
		original.Skip(func(o ledger.Record) bool { return cmp.Or(cmp.Compare(o.Rev, r.Rev), cmp.Compare(o.Sub, r.Sub)) < 0 })
		isInPlace := original.OK && original.Head.Rev == r.Rev && original.Head.Key == r.Key
		isSame := isInPlace && original.Head.Digest == r.Digest
		c := change{r.Key, r.Digest}
		_, isInTail := tail.changes[r.Key]
		switch {
		case r.Key.IsWorkloads() && !isSame && (r.Version != 1 || isInTail):
			tail.records = append(tail.records, r)
			tail.changes[r.Key] = nil
		case r.Key.IsWorkloads():
			isRenumbered = isRenumbered || !isInPlace
			tail.startAfter(r, isSame)
		case isInPlace, isRenumbered && unseen[c]:
			tail.startAfter(r, true)
		}
		delete(unseen, c)
	}
	end, err := tail.end(entries)
	return end, cmp.Or(original.Err, err)
}

// historyTail is the end of a recovered history, in which only the ledger can tell the workload's changes from the runbook's.
type historyTail struct {
	after   ledger.Record              // the last record that cannot be the runbook's; zero if there is none
	isStray bool                       // the old cluster is not known to have made that change
	records []ledger.Record            // the later changes to the workload's existing keys
	changes map[ledger.Key][]KeyChange // the ledger's changes to those keys
}

func (t *historyTail) startAfter(r ledger.Record, isOld bool) {
	t.after = r
	t.isStray = !isOld
	t.records = t.records[:0]
	clear(t.changes)
}

// end returns the last revision whose records are all the workload's.
func (t *historyTail) end(entries ledger.Stream[ledger.Entry]) (int64, error) {
	end := t.after.Rev
	if len(t.records) == 0 {
		return end, nil
	}
	known := cmp.Or(end, t.records[0].Rev-1) // the old cluster's revision that precedes the tail
	for e, err := range entries {
		if err != nil {
			return 0, err
		}
		for _, c := range ledger.Effects(e.Changes) {
			if !c.Delete && c.Key == t.after.Key && c.Digest == t.after.Digest {
				known = cmp.Or(e.Revision, known)
				t.isStray = false
			}
			if changes, isInTail := t.changes[c.Key]; isInTail && e.Outcome != ledger.Refused {
				t.changes[c.Key] = append(changes, KeyChange{Rev: e.Revision, Change: c, Unknown: e.Outcome == ledger.Unknown})
			}
		}
	}
	if t.isStray { // such as the first write to an earlier restored cluster, whose later changes are not the runbook's either
		return t.records[len(t.records)-1].Rev, nil
	}
	isRenumbered := end > 0 && known != end
	isWorkloads := true // all records of the current revision so far
	for i, r := range t.records {
		match := slices.IndexFunc(t.changes[r.Key], func(c KeyChange) bool {
			mayMove := !r.Delete || isRenumbered // only a put has a value that identifies it
			return c.Change.Digest == r.Digest && (c.Unknown || c.Rev == r.Rev || mayMove && c.Rev > known)
		})
		if match >= 0 {
			t.changes[r.Key] = slices.Delete(t.changes[r.Key], match, match+1)
		}
		isWorkloads = isWorkloads && match >= 0
		if i+1 == len(t.records) || t.records[i+1].Rev != r.Rev {
			if isWorkloads {
				end = r.Rev
			}
			isWorkloads = true
		}
	}
	return end, nil
}
