package verify

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// TestWhatIsTheSameIsNotReadAgain hands the judge streams that nobody can read.
func TestWhatIsTheSameIsNotReadAgain(t *testing.T) {
	gone := errors.New("read although it is known")
	for _, known := range []bool{true, false} {
		ev := newWorld(seeded(1), ordinary).evidence()
		for i := range ev.Restored {
			m := &ev.Restored[i]
			m.SameHistory, m.SameKeyspace = known, known
			m.History = func(yield func(ledger.Record, error) bool) { yield(ledger.Record{}, gone) }
			m.Keyspace = func(yield func(ledger.KeyValue, error) bool) { yield(ledger.KeyValue{}, gone) }
		}
		v, err := Judge(ev, Output{Scratch: inMemory})
		if known && (err != nil || v.Outcome != Intact || v.Compared.Members != len(ev.Restored)) {
			t.Errorf("known: %v, %+v, %v", v.Outcome, v.Findings, err)
		}
		if !known && !errors.Is(err, gone) {
			t.Errorf("not known: %v, %v", v.Outcome, err)
		}
	}
}
