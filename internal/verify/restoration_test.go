package verify

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// keyEdit changes the keys that a runbook has restored, at the given revision.
type keyEdit func(keys []ledger.KeyValue, revision int64) []ledger.KeyValue

func firstUnleased(keys []ledger.KeyValue) int {
	return slices.IndexFunc(keys, func(kv ledger.KeyValue) bool { return kv.Lease == 0 })
}

func deleteKey(keys []ledger.KeyValue, _ int64) []ledger.KeyValue {
	return slices.Delete(keys, firstUnleased(keys), firstUnleased(keys)+1)
}

// putKey returns an edit that appends the suffix to a key's value.
func putKey(suffix string) keyEdit {
	return func(keys []ledger.KeyValue, revision int64) []ledger.KeyValue {
		kv := &keys[firstUnleased(keys)]
		kv.Digest += suffix
		kv.Mod = revision
		kv.Version++
		return keys
	}
}

// editedByRunbook returns a world whose runbook has edited the keys after the drill's first write, and may have compacted the cluster.
func editedByRunbook(edit keyEdit, compacts bool) *world {
	spec := ordinary
	spec.keys = 60 // so that no write with an unknown outcome may have deleted the edited key
	w := newWorld(seeded(7), spec)
	last := w.ev.Canary.Revision + 1
	final := edit(slices.Clone(w.keyspace), last)
	w.ev.Runbook = &evidence.ExternalRecovery{Program: "restore.sh"}
	w.ev.Restoration = &evidence.Restoration{Revision: w.restorePoint(), Started: true, FinalRevision: last, FinalKeys: stream(final)}
	if compacts {
		w.ev.Restoration.Compacted = last
		w.misread = true // the members report the hash at their own revision
		for i := range w.members {
			m := &w.members[i]
			m.Extent, m.ReadAt, m.Compacted, m.history, m.keyspace = evidence.KeysOnly, last, last, nil, final
		}
	}
	return w
}

func TestRunbookMustKeepTheRestoredKeys(t *testing.T) {
	for name, c := range map[string]struct {
		edit  keyEdit
		fails bool
	}{
		"deletion":        {deleteKey, true},
		"different value": {putKey("x"), true},
		"same value":      {putKey(""), false},
		"deletion of the leased keys": {func(keys []ledger.KeyValue, _ int64) []ledger.KeyValue {
			return slices.DeleteFunc(keys, func(kv ledger.KeyValue) bool { return kv.Lease != 0 })
		}, false},
	} {
		for _, form := range []string{"history", "compacted", "compacted without a backup"} {
			w := editedByRunbook(c.edit, form != "history")
			if form == "compacted without a backup" {
				w.ev.Backup = nil
			}
			v := judged(t, w)
			if c.fails && (v.Outcome != verdict.Damaged || v.FindingCount != 1 || v.Findings[0].Kind != verdict.AlteredKeys) {
				t.Errorf("%s, %s: got %s with %+v, want one altered key", name, form, v.Outcome, v.Findings)
			}
			if c.fails && !v.Explanation.Is(verdict.ConditionChanged) {
				t.Errorf("%s, %s: got the explanation %+v, want changed data", name, form, v.Explanation)
			}
			if c.fails {
				w.ev.Known = evidence.Risks{{Kind: verdict.AlteredKeys, Reason: "stale locks"}}
			}
			if v := judged(t, w); v.Outcome != verdict.Intact {
				t.Errorf("%s, %s, with the risks %v: got %s with %+v, want intact", name, form, w.ev.Known, v.Outcome, v.Findings)
			}
		}
	}
}

func TestClientsMayHaveChangedTheRestoredKeys(t *testing.T) {
	for name, c := range map[string]struct {
		edit     keyEdit
		compacts bool
		want     verdict.Outcome
	}{
		"deletion":             {deleteKey, false, verdict.Intact},
		"compacted deletion":   {deleteKey, true, verdict.Inconclusive},
		"compacted same value": {putKey(""), true, verdict.Intact},
	} {
		w := editedByRunbook(c.edit, c.compacts)
		w.ev.Restoration.InUse = true
		w.ev.Restoration.FinalKeys = nil
		if v := judged(t, w); v.Outcome != c.want {
			t.Errorf("%s: got %s with %+v, want %s", name, v.Outcome, v.Findings, c.want)
		}
	}
}

// A runbook can find later writes than any backup has, for example in a WAL.
func TestRecoveredWritesAlterNoKey(t *testing.T) {
	w := editedByRunbook(deleteKey, false)
	key := w.keyspace[firstUnleased(w.keyspace)].Key
	next := slices.IndexFunc(w.entries, func(e ledger.Entry) bool { return e.Owns && e.Revision > w.restorePoint() })
	w.entries[next].Changes = []ledger.Change{{Key: key, Delete: true}}
	mustFind(t, judged(t, w), want{outcome: verdict.Damaged, kind: verdict.AlteredKeys, key: key})
	w.ev.Canary.Revision = w.entries[next].Revision + 1
	if v := judged(t, w); v.Outcome != verdict.Intact {
		t.Errorf("got %s with %+v, want intact", v.Outcome, v.Findings)
	}
}

func TestStoredRunsMayHaveDeletedHalfOfTheKeys(t *testing.T) {
	for deleted, want := range map[int64]verdict.Outcome{5: verdict.Intact, 6: verdict.Inconclusive} {
		w := newWorld(seeded(7), ordinary)
		w.ev.Format = 12
		w.ev.Runbook = &evidence.ExternalRecovery{Program: "restore.sh", Deleted: deleted, Left: 10 - deleted}
		if v := judged(t, w); v.Outcome != want {
			t.Errorf("%d of 10 keys: got %s with %+v, want %s", deleted, v.Outcome, v.Findings, want)
		}
	}
}
