package compare

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// RecoveredEnd returns the last revision of a recovered member's history that has the old cluster's data, or 0 if there is none. The
// revisions after it are the runbook's own, such as those of a smoke test that came before the drill's first write.
//
// A record is the old cluster's if its key is the workload's, or if old, the old cluster's history, has a change to that key at the same
// revision. If the restore has renumbered the workload's records, the first occurrence of any change in old counts as well. old may be nil.
func RecoveredEnd(old, recovered ledger.Stream[ledger.Record]) (end int64, _ error) {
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
	for r, err := range recovered {
		if err != nil {
			return 0, err
		}
		original.Skip(func(o ledger.Record) bool { return cmp.Or(cmp.Compare(o.Rev, r.Rev), cmp.Compare(o.Sub, r.Sub)) < 0 })
		isInPlace := original.OK && original.Head.Rev == r.Rev && original.Head.Key == r.Key
		c := change{r.Key, r.Digest}
		switch {
		case r.Key.IsWorkloads():
			isRenumbered = isRenumbered || !isInPlace
			end = r.Rev
		case isInPlace, isRenumbered && unseen[c]:
			end = r.Rev
		}
		delete(unseen, c)
	}
	return end, original.Err
}
