package verify

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// checkKeyspaces walks all keys once. The keyspace of the reference must match its own history. A key without a record above the compaction
// point must match the older writes in the ledger. The members must have the same keys as the reference.
func (j *judge) checkKeyspaces() error {
	w := j.openKeyWalk()
	defer w.stop()
	for key, ok := w.least(); ok; key, ok = w.least() {
		found := takePair(w.keyspace, key)
		if found != nil {
			j.compared.Keys++
		}
		older := recall(w.early, key, found)
		known := j.fold(w.history, key, older)
		if known != nil {
			j.checkFold(key, *known, found)
		} else {
			j.checkOlder(key, found, older)
		}
		if deleteWasLost(w.lostOps, key) && found != nil {
			j.resurrected(key)
		}
		for i, c := range w.members {
			j.checkMemberKey(w.names[i], key, keyView{known: known, want: found, got: takePair(c, key)})
		}
	}
	return cmp.Or(w.err(), j.checkVanished())
}

// keyWalk merges all streams that are sorted by key.
type keyWalk struct {
	history  *ledger.Cursor[ledger.Record]
	keyspace *ledger.Cursor[ledger.KeyValue]
	early    *ledger.Cursor[op]
	lostOps  *ledger.Cursor[op]
	names    []string
	members  []*ledger.Cursor[ledger.KeyValue]
}

func (j *judge) openKeyWalk() *keyWalk {
	w := &keyWalk{
		history: ledger.NewCursor(j.history.Sorted()), keyspace: ledger.NewCursor(j.ref.keyspace),
		early: ledger.NewCursor(j.book.early.Sorted()), lostOps: ledger.NewCursor(j.book.lostOps.Sorted()),
	}
	for _, m := range j.ev.Restored {
		if m.Name != j.ref.member && m.Keyspace != nil && m.ReadAt == j.ref.readAt() && !m.SameKeyspace {
			w.names = append(w.names, m.Name)
			w.members = append(w.members, ledger.NewCursor(inOrder(m.Keyspace, byKey, "keyspace of member "+m.Name)))
		}
	}
	return w
}

func (w *keyWalk) stop() {
	w.history.Stop()
	w.keyspace.Stop()
	w.early.Stop()
	w.lostOps.Stop()
	for _, c := range w.members {
		c.Stop()
	}
}

func (w *keyWalk) err() error {
	err := cmp.Or(w.history.Err, w.keyspace.Err, w.early.Err, w.lostOps.Err)
	for _, c := range w.members {
		err = cmp.Or(err, c.Err)
	}
	return err
}

// least returns the smallest next key; ok is false at the end.
func (w *keyWalk) least() (key ledger.Key, ok bool) {
	consider := func(there bool, k ledger.Key) {
		if there && (!ok || k < key) {
			key, ok = k, true
		}
	}
	consider(w.history.OK, w.history.Head.Key)
	consider(w.keyspace.OK, w.keyspace.Head.Key)
	consider(w.early.OK, w.early.Head.Key)
	for _, c := range w.members {
		consider(c.OK, c.Head.Key)
	}
	return key, ok
}

// takePair returns the pair of the key, or nil if the next pair is of another key.
func takePair(c *ledger.Cursor[ledger.KeyValue], key ledger.Key) *ledger.KeyValue {
	if !c.OK || c.Head.Key != key {
		return nil
	}
	p := c.Take()
	return &p
}

// deleteWasLost reports whether the last lost change of the key is a delete.
func deleteWasLost(lost *ledger.Cursor[op], key ledger.Key) bool {
	deleted := false
	lost.Skip(func(o op) bool { return o.Key < key })
	for lost.OK && lost.Head.Key == key {
		deleted = lost.Take().Change.Delete
	}
	return deleted
}

// fold reads the records of a key and returns the last one, or nil if there is none. Create revision and version must follow from the
// record before. The first record must follow from the older writes in the ledger, unless their result is uncertain.
func (j *judge) fold(history *ledger.Cursor[ledger.Record], key ledger.Key, before older) *ledger.Record {
	var last, known *ledger.Record
	given := j.ref.compacted > 0 && (j.bySource() || before.doubtful)
	if !given && before.there {
		last = &ledger.Record{Create: before.create, Version: before.version}
	}
	for history.OK && history.Head.Key == key {
		r := history.Take()
		if r.Delete {
			if last == nil && !given || last != nil && last.Delete {
				j.notes.damaged(claimPrefix, Finding{Kind: Changed, Key: key, Revision: r.Rev},
					"%q is deleted at revision %d of %s, but was not there to be deleted", key, r.Rev, j.ref.name())
			}
		} else {
			j.checkContinues(last, r, given)
		}
		last, known = &r, &r
	}
	return known
}

func (j *judge) checkContinues(last *ledger.Record, r ledger.Record, given bool) {
	f := Finding{Kind: Changed, Key: r.Key, Revision: r.Rev}
	if r.Mod != r.Rev {
		j.notes.damaged(claimPrefix, f,
			"the record of %q at revision %d of %s says that it was modified at %d", r.Key, r.Rev, j.ref.name(), r.Mod)
		return
	}
	create, version := r.Rev, int64(1)
	switch {
	case last == nil && given && r.Version > 1 && r.Create > 0 && r.Create <= j.ref.compacted:
		return // it continues from before the compaction point
	case last != nil && !last.Delete:
		create, version = last.Create, last.Version+1
	}
	if r.Create != create || r.Version != version {
		j.notes.damaged(claimPrefix, f, "%q at revision %d of %s has create revision %d and version %d; "+
			"by the records before it must have %d and %d", r.Key, r.Rev, j.ref.name(), r.Create, r.Version, create, version)
	}
}

// checkFold compares a key of the keyspace with the last record of its history.
func (j *judge) checkFold(key ledger.Key, last ledger.Record, found *ledger.KeyValue) {
	f := Finding{Key: key, Revision: last.Rev}
	switch {
	case last.Delete && found != nil:
		j.notes.damaged(claimPrefix, f.with(Undeleted),
			"%q is in the keyspace of %s, although revision %d of its own history deleted it", key, j.ref.name(), last.Rev)
	case !last.Delete && found == nil:
		j.notes.damaged(claimPrefix, f.with(Missing),
			"%q is not in the keyspace of %s, although revision %d of its own history put it", key, j.ref.name(), last.Rev)
	case found != nil:
		if difference := differ(pairOf(last), *found); difference != "" {
			j.notes.damaged(claimPrefix, f.with(Changed), "%q in the keyspace of %s is not what revision %d of its own history put: %s",
				key, j.ref.name(), last.Rev, difference)
		}
	}
}
