package observe

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// memoryLedger is an in-memory ledger.
type memoryLedger struct{ entries []ledger.Entry }

func (m *memoryLedger) Append(e ledger.Entry) error { m.entries = append(m.entries, e); return nil }
func (*memoryLedger) Flush() error                  { return nil }
func (*memoryLedger) End() error                    { return nil }

func TestGuardedLedger(t *testing.T) {
	start := time.Now()
	response := func(call, end int, revision int64) ledger.Entry {
		return ledger.Entry{
			Outcome:  ledger.Acknowledged,
			Owns:     true,
			Revision: revision,
			Call:     start.Add(time.Duration(call) * time.Second),
			Return:   start.Add(time.Duration(end) * time.Second),
		}
	}
	for name, c := range map[string]struct {
		last ledger.Entry
		want ledger.Outcome
	}{
		"a later revision":              {response(3, 4, 12), ledger.Acknowledged},
		"an out-of-order response":      {response(1, 4, 9), ledger.Acknowledged},
		"an earlier revision afterward": {response(3, 4, 9), ledger.Unknown},
		"the same revision afterward":   {response(3, 4, 10), ledger.Unknown},
		"no response":                   {ledger.Entry{Outcome: ledger.Unknown}, ledger.Unknown},
	} {
		written := &memoryLedger{}
		acknowledged := 0
		guarded := &guardedLedger{Ledger: written, acknowledged: func(ledger.Entry) { acknowledged++ }}
		for _, e := range []ledger.Entry{response(0, 2, 10), c.last} {
			if err := guarded.Append(e); err != nil {
				t.Fatal(err)
			}
		}
		if got := written.entries[1].Outcome; got != c.want || (acknowledged == 2) != (c.want == ledger.Acknowledged) {
			t.Errorf("%s: got outcome %s and %d acknowledgments, want %s", name, got, acknowledged, c.want)
		}
	}
}
