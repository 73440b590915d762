package verify

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Origin says which revision of the old cluster a restored one has, where the backup is known to its owner only.
type Origin struct {
	// Revision is the last revision of the old cluster at which it had the keys and values of the restored one, or most of them.
	Revision int64 `json:"revision"`
	// Least is the revision that the backup must contain, because the old cluster had it before the backup was begun.
	Least int64 `json:"least"`
	// Auth is set if the old cluster had authentication enabled.
	Auth bool `json:"auth,omitempty"`
	// Shared is set if other clients write to the cluster, too, so that only the keys of the load are compared. Least then is the revision
	// before the load began.
	Shared bool `json:"shared,omitempty"`
	// Empty is set if the cluster came back without any data.
	Empty bool `json:"empty,omitempty"`
	// Keys counts the restored keys, and Known those with a value that the old cluster had at Revision.
	Keys  int64 `json:"keys"`
	Known int64 `json:"known"`
	// Renumbered is set if keys have other revisions than in the old cluster, as after a restore that puts them again. Then only keys and
	// values can be compared.
	Renumbered bool `json:"renumbered,omitempty"`
	// Twice counts the writes that are in the restored history more than once; TwiceKey is the key of the first.
	Twice    int64      `json:"twice,omitempty"`
	TwiceKey ledger.Key `json:"twiceKey,omitempty"`
}

// Shown is the data of a restored member. History may be nil, because a compaction can have removed it.
type Shown struct {
	History  ledger.Stream[ledger.Record]
	Keyspace ledger.Stream[ledger.KeyValue]
}

// FindOrigin finds the revision of the old cluster that was restored. old is its history. Least is left to the caller.
//
// It relies on the load, which writes no value twice: each revision has another keyspace than the one before it.
func FindOrigin(old ledger.Stream[ledger.Record], restored Shown, scratch ledger.Scratch) (Origin, error) {
	var found Origin
	steps := ledger.NewSorter(func(a, b step) int { return cmp.Compare(a.Rev, b.Rev) }, scratch)
	byKeys := ledger.NewSorter(byKeyAndRevision, scratch)
	var last int64
	for r, err := range orEmpty(old) {
		if err != nil {
			return found, err
		}
		last = r.Rev
		byKeys.Add(r)
	}
	history, keyspace := ledger.NewCursor(byKeys.Sorted()), ledger.NewCursor(inOrder(restored.Keyspace, byKey, "restored keyspace"))
	if err := found.walk(history, keyspace, steps); err != nil {
		return found, err
	}
	if err := found.choose(steps, last); err != nil {
		return found, err
	}
	if found.Keys > 0 && found.Known == 0 { // of another cluster: nothing of the old one is there
		found.Revision, found.Renumbered = 1, true
	}
	return found, found.countTwice(restored.History, scratch)
}

// step is a revision of the old cluster at which one more key, or one less, had the value that was restored.
type step struct {
	Rev   int64
	Keys  int64 // 1 if a restored key got its value, -1 if it lost it
	Match int64 // 1 if a key became as restored, which can mean absent, -1 if it no longer was
}

// walk compares each key of the old history with the restored one.
func (o *Origin) walk(old *ledger.Cursor[ledger.Record], restored *ledger.Cursor[ledger.KeyValue], steps *ledger.Sorter[step]) error {
	defer old.Stop()
	defer restored.Stop()
	for old.OK || restored.OK {
		key := restored.Head.Key
		if !restored.OK || old.OK && old.Head.Key < key {
			key = old.Head.Key
		}
		pair := takePair(restored, key)
		if pair != nil {
			o.Keys++
		}
		for same := pair == nil; old.OK && old.Head.Key == key; {
			r := old.Take()
			now := r.Delete && pair == nil || !r.Delete && pair != nil && r.Digest == pair.Digest
			if now == same {
				continue
			}
			s := step{Rev: r.Rev, Match: 1}
			if same = now; !now {
				s.Match = -1
			}
			if pair != nil {
				s.Keys = s.Match
				o.Renumbered = o.Renumbered || now && pair.Mod != r.Rev
			}
			steps.Add(s)
		}
	}
	return cmp.Or(old.Err, restored.Err)
}

// choose sets Revision to the last one at which the most keys were as restored.
func (o *Origin) choose(steps *ledger.Sorter[step], last int64) error {
	var matches, most, known int64
	at := int64(1) // an empty store is at revision 1
	for s, err := range steps.Sorted() {
		if err != nil {
			return err
		}
		if s.Rev != at && matches >= most {
			most, o.Known, o.Revision = matches, known, s.Rev-1
		}
		at = s.Rev
		matches, known = matches+s.Match, known+s.Keys
	}
	if matches >= most {
		o.Revision, o.Known = max(last, 1), known
	}
	return nil
}

// countTwice counts the puts that the restored history has more than once.
func (o *Origin) countTwice(history ledger.Stream[ledger.Record], scratch ledger.Scratch) error {
	puts := ledger.NewSorter(func(a, b ledger.Record) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Digest, b.Digest))
	}, scratch)
	for r, err := range orEmpty(history) {
		if err != nil {
			return err
		}
		if r.Delete {
			continue
		}
		puts.Add(r)
	}
	var before ledger.Record
	for r, err := range puts.Sorted() {
		if err != nil {
			return err
		}
		if r.Key == before.Key && r.Digest == before.Digest {
			if o.Twice++; o.Twice == 1 {
				o.TwiceKey = r.Key
			}
		}
		before = r
	}
	return nil
}

// KeyspaceAt returns the keys that a cluster with this history had at the revision. The history must begin with the first revision.
func KeyspaceAt(history ledger.Stream[ledger.Record], revision int64, scratch ledger.Scratch) (ledger.Stream[ledger.KeyValue], error) {
	byKeys := ledger.NewSorter(byKeyAndRevision, scratch)
	for r, err := range history {
		if err != nil {
			return nil, err
		}
		if r.Rev > revision {
			break
		}
		byKeys.Add(r)
	}
	return func(yield func(ledger.KeyValue, error) bool) {
		records := ledger.NewCursor(byKeys.Sorted())
		defer records.Stop()
		for records.OK {
			r := records.Take()
			if records.OK && records.Head.Key == r.Key || r.Delete {
				continue
			}
			if !yield(pairOf(r), nil) {
				return
			}
		}
		if records.Err != nil {
			yield(ledger.KeyValue{}, records.Err)
		}
	}, nil
}

// fromOrigin makes the reference what the old cluster had at the restored revision.
func (r *reference) fromOrigin(ev Evidence) {
	r.old, r.renumbered = true, ev.Origin.Renumbered
	if len(ev.Restored) == 0 {
		return
	}
	first := ev.Restored[ev.referenceAt()]
	r.hashKV = first.HashKV // nobody asked the old cluster for its hash, so the members are compared with each other
	if r.renumbered {
		r.shown = first.ReadAt
	}
}

// differ describes how a restored key differs from that of the reference; it is empty if it does not.
func (r *reference) differ(want, got ledger.KeyValue) string {
	if r.renumbered {
		want.Mod, want.Create, want.Version, want.Lease = got.Mod, got.Create, got.Version, got.Lease
	}
	return differ(want, got)
}

// checkOrigin requires that the backup of the user is of the old cluster, and has what was there before it was begun.
func (j *judge) checkOrigin() {
	o := j.ev.Origin
	switch {
	case o == nil || o.Shared || j.ref == nil || j.ref.unknown():
	case o.Keys == 0 && o.Least > 1:
		j.notes.damaged(claimPrefix, Finding{Kind: NotRestored, Revision: o.Revision},
			"the cluster was empty at its first write, and the old one was at revision %d before the backup was begun", o.Least)
	case o.Keys > 0 && o.Known == 0:
		j.notes.damaged(claimPrefix, Finding{Kind: Foreign},
			"none of the %d restored keys has a value that the old cluster had: "+
				"the backup command saved another cluster, or the runbook restored another file", o.Keys)
	case o.Twice > 0:
		j.notes.damaged(claimMembers, Finding{Kind: Twice, Key: o.TwiceKey},
			"%d writes applied twice, the first to %q: the increments of the backup overlap", o.Twice, o.TwiceKey)
	}
	for _, m := range j.ev.Restored {
		if o != nil && o.Auth && m.State != nil && !m.State.Auth.Enabled {
			j.notes.damaged(claimState, Finding{Kind: Unprotected, Member: m.Name},
				"member %s lets everybody in: the old cluster had authentication enabled", m.Name)
		}
	}
	if o != nil && !o.Shared && o.Known > 0 && o.Revision < o.Least {
		j.notes.damaged(claimPrefix, Finding{Kind: Outdated, Revision: o.Revision},
			"the restored data ends at revision %d, and the old cluster was at %d before the backup was begun: %d revisions are missing",
			o.Revision, o.Least, o.Least-o.Revision)
	}
}
