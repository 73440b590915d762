package compare

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// afterAllWrites is higher than any revision in a test history, so keyspaceAt returns the final keyspace for it.
const afterAllWrites = 1 << 40

// keyspaceAt returns the keys at a revision as a slice.
func keyspaceAt(t *testing.T, history []ledger.Record, revision int64) (pairs []ledger.KeyValue) {
	t.Helper()
	keys, err := KeyspaceAt(streamOfValues(history), revision, inMemory)
	if err != nil {
		t.Fatal(err)
	}
	for pair, err := range keys {
		if err != nil {
			t.Fatal(err)
		}
		pairs = append(pairs, pair)
	}
	return pairs
}

// upTo returns a copy of the history up to and including the revision.
func upTo(history []ledger.Record, revision int64) []ledger.Record {
	return slices.DeleteFunc(slices.Clone(history), func(r ledger.Record) bool { return r.Rev > revision })
}

// replayed applies the records one by one to an empty store at revision from, and returns the resulting history.
func replayed(history []ledger.Record, from int64) []ledger.Record {
	s := &store{revision: from, keys: map[ledger.Key]ledger.KeyValue{}}
	for _, r := range history {
		if _, exists := s.keys[r.Key]; !r.Delete {
			s.do(string(r.Key) + "=" + r.Digest)
		} else if exists {
			s.do(string(r.Key))
		}
	}
	return s.history
}

// randomHistory returns 120 revisions that put and delete up to three of twelve keys. No two puts have the same value.
func randomHistory(seed uint64) []ledger.Record {
	random := rand.New(rand.NewPCG(seed, 0))
	s := &store{revision: EmptyStore, keys: map[ledger.Key]ledger.KeyValue{}}
	for write := range 120 {
		var changes []string
		for _, n := range random.Perm(12)[:max(1, random.IntN(4))] {
			change := fmt.Sprintf("/w00/k%02d", n)
			if _, exists := s.keys[ledger.Key(change)]; !exists || random.IntN(3) > 0 {
				change += fmt.Sprintf("=%d.%d", write, n)
			}
			changes = append(changes, change)
		}
		s.do(strings.Join(changes, " "))
	}
	return s.history
}

// inMemory creates a sorter's scratch file.
func inMemory() (ledger.Spill, error) { return new(spill), nil }

type spill struct{ bytes.Buffer }

func (s *spill) ReadAt(p []byte, offset int64) (int, error) {
	return bytes.NewReader(s.Bytes()).ReadAt(p, offset)
}

func findOrigin(t *testing.T, old, history []ledger.Record, keys []ledger.KeyValue) evidence.Origin {
	t.Helper()
	found, err := FindOrigin(streamOfValues(old), RestoredData{History: streamOfValues(history), Keyspace: streamOfValues(keys)}, inMemory)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestFindOrigin(t *testing.T) {
	for seed := range uint64(30) {
		old := randomHistory(seed)
		last := old[len(old)-1].Rev
		for revision := int64(1); revision <= last; revision += 7 {
			keys := keyspaceAt(t, old, revision)
			found := findOrigin(t, old, upTo(old, revision), keys)
			// Putting and then deleting a key leaves the keyspace unchanged.
			same := slices.Equal(keyspaceAt(t, old, found.Revision), keys)
			if !same || found.Revision < revision || found.Renumbered || found.Duplicates > 0 || found.Known != int64(len(keys)) {
				t.Fatalf("seed %d: got %+v, want revision %d of %d", seed, found, revision, last)
			}
			if len(keys) < 3 {
				continue
			}
			// With one key missing, an earlier revision at which that key was absent may match as well or better. The tolerance is a
			// heuristic, not a guarantee of FindOrigin: one revision for every eight records in the history.
			tolerance := int64(len(old)) / 8
			lacking := slices.Delete(slices.Clone(keys), 1, 2)
			if found = findOrigin(t, old, upTo(old, revision), lacking); found.Revision < revision-tolerance {
				t.Errorf("seed %d, one key missing: got %+v, want revision %d", seed, found, revision)
			}
		}
	}
}

func TestFindOriginDetectsOverlappingIncrements(t *testing.T) {
	old := randomHistory(3)
	last := old[len(old)-1].Rev
	base := upTo(old, last/2)
	rest := old[len(base):]
	again := replayed(slices.Concat(base, rest), 1)
	found := findOrigin(t, old, again, keyspaceAt(t, again, afterAllWrites))
	if !found.Renumbered || found.Duplicates != 0 || found.Revision != last {
		t.Errorf("replayed once: got %+v, want revision %d", found, last)
	}
	overlap := base[len(base)-5:]
	puts := 0
	for _, r := range overlap {
		if !r.Delete {
			puts++
		}
	}
	again = replayed(slices.Concat(base, overlap, rest), 1)
	found = findOrigin(t, old, again, keyspaceAt(t, again, afterAllWrites))
	if !found.Renumbered || found.Duplicates != int64(puts) || found.DuplicateKey == "" || found.Revision != last {
		t.Errorf("got %+v, want %d duplicate puts", found, puts)
	}
}

func TestFindOriginDetectsForeignBackup(t *testing.T) {
	old := randomHistory(1)
	other := randomHistory(2)
	for i := range other {
		other[i].Digest += "other"
	}
	found := findOrigin(t, old, other, keyspaceAt(t, other, afterAllWrites))
	if found.Keys == 0 || found.Known != 0 || found.Revision != 1 || !found.Renumbered {
		t.Errorf("got %+v, want all of the old cluster's writes to be lost", found)
	}
}

func TestFindOriginAllowsRepeatedValues(t *testing.T) {
	history := func(writes ...string) []ledger.Record {
		return (&store{revision: EmptyStore, keys: map[ledger.Key]ledger.KeyValue{}}).do(writes...).history
	}
	backedUp := []string{"leader=a", "/w00/a=1", "leader=a", "leader", "leader=a", "/w00/b=2"}
	old := history(append(slices.Clone(backedUp), "/w00/c=3")...)
	restored := history(backedUp...)
	putAgain := history(append(slices.Clone(backedUp), "/w00/a=1")...)
	for _, found := range []evidence.Origin{
		findOrigin(t, old, restored, keyspaceAt(t, restored, afterAllWrites)),
		findOrigin(t, old, nil, keyspaceAt(t, putAgain, afterAllWrites)),
	} {
		if found.Revision != 7 || found.Renumbered || found.Duplicates > 0 {
			t.Errorf("got %+v, want revision 7 with its own numbers, and no duplicates", found)
		}
	}
}
