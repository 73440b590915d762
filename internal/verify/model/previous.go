package model

import (
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// previous counts the previous values that watches asked for, and those that came, by Record.Delete.
type previous map[bool]struct{ asked, came int }

// checkPrevious compares the previous value of a change with the one that the watch was told.
func (j *judge) checkPrevious(w ledger.Watch, c ledger.Record, want ledger.KeyValue, told ledger.WatchEvent) {
	if !w.Before {
		return
	}
	if want.Mod > 0 {
		n := j.previous[c.Delete]
		n.asked++
		if told.Before.Mod > 0 {
			n.came++
		}
		j.previous[c.Delete] = n
	}
	if told.Before.Mod > 0 && !equal(want, told.Before) {
		j.wrong(w, c.Key, "as its previous value that of revision %d instead of %d", told.Before.Mod, want.Mod)
	}
}

// fewPrevious is how many previous values can all be missing by chance: a compaction takes some away before the watch is told of the
// change.
const fewPrevious = 20

// concludePrevious reports previous values that never came.
func (j *judge) concludePrevious() {
	for isDelete, what := range map[bool]string{false: "puts", true: "deletes"} {
		if n := j.previous[isDelete]; n.came == 0 && n.asked > fewPrevious {
			j.found.add(verify.Violation{Kind: verify.WatchWrong}, "watches asked for the previous values of %d %s and got none", n.asked, what)
		}
	}
}
