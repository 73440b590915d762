package compare

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func readingAt(revision int64, pairs ...ledger.KeyValue) KeyReading {
	reading := KeyReading{Member: "m1", Revision: revision, Keys: map[ledger.Key]ledger.KeyValue{}}
	for _, pair := range pairs {
		reading.Keys[pair.Key] = pair
	}
	return reading
}

func TestReadingsOfAnApplicationsKeys(t *testing.T) {
	a := ledger.KeyValue{Key: "a", Digest: "1", Mod: 2}
	b := ledger.KeyValue{Key: "b", Digest: "1", Mod: 3}
	altered := ledger.KeyValue{Key: "b", Digest: "2", Mod: 3}
	moving := readingAt(3, a)
	moving.Moving = true
	for name, c := range map[string]struct {
		later        KeyReading
		want         []verdict.Kind
		isIncomplete bool
	}{
		"unchanged":             {later: readingAt(3, a, b)},
		"a new key":             {later: readingAt(4, a, b, ledger.KeyValue{Key: "c", Mod: 4})},
		"empty":                 {later: readingAt(1), want: []verdict.Kind{verdict.Lost}},
		"missing":               {later: readingAt(3, a), want: []verdict.Kind{verdict.Missing}},
		"altered":               {later: readingAt(3, a, altered), want: []verdict.Kind{verdict.Changed}},
		"altered and compacted": {later: readingAt(9, a, altered), want: []verdict.Kind{verdict.Changed}},
		"a different history": {
			later: readingAt(9, a, ledger.KeyValue{Key: "c", Mod: 3}), want: []verdict.Kind{verdict.Phantom}, isIncomplete: true,
		},
		"overwritten and compacted":  {later: readingAt(9, a, ledger.KeyValue{Key: "b", Mod: 8}), isIncomplete: true},
		"deleted and compacted":      {later: readingAt(9, a), isIncomplete: true},
		"deleted during the reading": {later: moving, isIncomplete: true},
	} {
		kept := Keys(readingAt(3, a, b), c.later)
		var got []verdict.Kind
		for _, f := range KeptKeysFindings(kept) {
			got = append(got, f.Kind)
		}
		if !slices.Equal(got, c.want) || (kept.Uncompared > 0) != c.isIncomplete {
			t.Errorf("%s: got %v from %+v, want %v and uncompared keys: %t", name, got, kept, c.want, c.isIncomplete)
		}
	}
}
