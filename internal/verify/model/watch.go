package model

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// cover finds the watches that must have been told of the current revision.
func (j *judge) cover() {
	for len(j.waiting) > 0 && j.waiting[0].From <= j.at {
		j.active, j.waiting = append(j.active, j.waiting[0]), j.waiting[1:]
	}
	j.active = slices.DeleteFunc(j.active, func(w ledger.Watch) bool { return w.Last < j.at })
}

// complete tells whether the watch is told of all changes of shared keys.
func complete(w ledger.Watch) bool {
	return !w.NoPuts && !w.NoDeletes && (w.Key == "" || w.Key == ledger.SharedPrefix && w.End != "")
}

// bestFirst begins with what a complete watch was told, because that has all keys in their order.
func (j *judge) bestFirst(told []ledger.WatchEvent) (sorted []ledger.WatchEvent) {
	best := j.active[slices.IndexFunc(j.active, complete)]
	for _, t := range told {
		if t.Watch == best.ID {
			sorted = append(sorted, t)
		}
	}
	return append(sorted, told...)
}

// checkWatches compares what each watch was told of the current revision with its changes. Before has the shared keys of the last revision.
func (j *judge) checkWatches(changes []ledger.Record, told []ledger.WatchEvent, before map[ledger.Key]ledger.KeyValue) {
	for _, w := range j.active {
		var heard []ledger.WatchEvent
		for _, t := range told {
			if t.Watch == w.ID {
				heard = append(heard, t)
			}
		}
		j.checkOnce(w, heard)
		next := 0 // the place of the next change in what was told
		for _, c := range changes {
			if !w.Wants(c.Key, c.Delete) {
				continue
			}
			at := slices.IndexFunc(heard, func(t ledger.WatchEvent) bool { return t.Record.Key == c.Key })
			if at < 0 {
				j.gap(w, c)
				continue
			}
			if at < next {
				j.order(w, "the change of %q before that of %q, which came first in the same transaction", heard[next-1].Record.Key, c.Key)
			}
			next = at + 1
			j.compare(w, c, heard[at])
			if p, sure := before[c.Key]; sure {
				j.checkPrevious(w, c, p, heard[at])
			}
		}
		for _, t := range heard {
			if !slices.ContainsFunc(changes, func(c ledger.Record) bool { return c.Key == t.Record.Key }) {
				if _, suspected := j.left[t.Record.Key]; !suspected {
					j.wrong(w, t.Record.Key, "it was not changed there")
				}
			} else if !w.Wants(t.Record.Key, t.Record.Delete) {
				j.wrong(w, t.Record.Key, "it had not asked for it")
			}
		}
	}
}

// checkOnce reports a key of which a watch was told twice in one revision.
func (j *judge) checkOnce(w ledger.Watch, heard []ledger.WatchEvent) {
	for i, t := range heard {
		if slices.ContainsFunc(heard[:i], func(other ledger.WatchEvent) bool { return other.Record.Key == t.Record.Key }) {
			j.order(w, "%q twice", t.Record.Key)
		}
	}
}

func (j *judge) order(w ledger.Watch, format string, args ...any) {
	j.found.add(verify.Violation{Kind: verify.WatchOrder, Member: w.Member, Revision: j.at},
		"a watch of %s was told at revision %d of %s", w.Member, j.at, fmt.Sprintf(format, args...))
}

func (j *judge) gap(w ledger.Watch, c ledger.Record) {
	j.misled = true
	what := "put"
	if c.Delete {
		what = "delete"
	}
	j.found.add(verify.Violation{Kind: verify.WatchGap, Member: w.Member, Revision: c.Rev},
		"a watch of %s from revision %d has come to revision %d and was not told of the %s of %q at revision %d",
		w.Member, w.From, w.Last, what, c.Key, c.Rev)
}

func (j *judge) wrong(w ledger.Watch, key ledger.Key, format string, args ...any) {
	j.misled = true
	j.found.add(verify.Violation{Kind: verify.WatchWrong, Member: w.Member, Revision: j.at},
		"a watch of %s was told of a wrong change of %q at revision %d: %s", w.Member, key, j.at, fmt.Sprintf(format, args...))
}

// compare compares one change with what a watch was told of it.
func (j *judge) compare(w ledger.Watch, c ledger.Record, t ledger.WatchEvent) {
	r := t.Record
	switch {
	case c.Delete != r.Delete && c.Delete:
		j.wrong(w, c.Key, "a put instead of a delete")
	case c.Delete != r.Delete:
		j.wrong(w, c.Key, "a delete instead of a put")
	case c.Digest != r.Digest:
		j.wrong(w, c.Key, "another value than the one that was put")
	case c.Lease != r.Lease:
		j.wrong(w, c.Key, "lease %016x instead of %016x", r.Lease, c.Lease)
	case c.Version != 0 && !c.Delete && (c.Version != r.Version || c.Create != r.Create || c.Mod != r.Mod):
		j.wrong(w, c.Key, "version %d, created at revision %d and modified at %d, instead of %d, %d and %d",
			r.Version, r.Create, r.Mod, c.Version, c.Create, c.Mod)
	}
}

// checkOrder reports changes that came out of order, and answers that broke the rules of a stream.
func (j *judge) checkOrder(w ledger.Watch) {
	if w.Wrong != "" {
		j.found.add(verify.Violation{Kind: verify.WatchWrong, Member: w.Member},
			"a watch of %s from revision %d went wrong: %s", w.Member, w.From, w.Wrong)
	}
	if d := w.Disorder; d.Revision > 0 {
		text := fmt.Sprintf("a watch of %s from revision %d was told of revision %d", w.Member, w.From, d.Revision)
		switch {
		case d.Covered:
			text = fmt.Sprintf("a watch of %s was told of revision %d after it was told that nothing is left up to revision %d",
				w.Member, d.Revision, d.After)
		case d.After > 0:
			text = fmt.Sprintf("a watch of %s was told of revision %d after revision %d", w.Member, d.Revision, d.After)
		}
		j.found.add(verify.Violation{Kind: verify.WatchOrder, Member: w.Member, Revision: d.Revision}, "%s", text).others += d.Others
	}
}

// checkSilence reports watches that were told of nothing more.
func (j *judge) checkSilence(watches []ledger.Watch) {
	for _, w := range watches {
		if w.Silence.Due == 0 {
			continue
		}
		j.found.add(verify.Violation{Kind: verify.WatchGap, Member: w.Member, Revision: w.Last},
			"a watch of %s from revision %d was told of nothing after revision %d, although its member had revision %d for %s",
			w.Member, w.From, w.Last, w.Silence.Due, w.Silence.For)
	}
}

// concludeLeft reports suspected keys that no read has shown.
func (j *judge) concludeLeft() {
	for key, l := range j.left {
		if l.watch.ID != 0 && j.keys[key].vague {
			j.gap(l.watch, ledger.Record{Rev: l.revision, Key: key, Delete: true})
		}
	}
}
