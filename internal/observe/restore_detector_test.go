package observe

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// memoryLedger is a ledger in memory.
type memoryLedger struct{ entries []ledger.Entry }

func (k *memoryLedger) Append(e ledger.Entry) error { k.entries = append(k.entries, e); return nil }
func (*memoryLedger) Flush() error                  { return nil }
func (*memoryLedger) End() error                    { return nil }

func TestRestoreDetector(t *testing.T) {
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
		last     ledger.Entry
		replaced bool
		outcome  ledger.Outcome
	}{
		"a later revision":              {response(3, 4, 12), false, ledger.Acknowledged},
		"an answer that was overtaken":  {response(1, 4, 9), false, ledger.Acknowledged},
		"an earlier revision afterward": {response(3, 4, 9), true, ledger.Unknown},
		"another cluster":               {ledger.Entry{Outcome: ledger.Unknown, Reason: harness.ErrForeignCluster.Error()}, true, ledger.Unknown},
		"no answer":                     {ledger.Entry{Outcome: ledger.Unknown, Reason: "deadline exceeded"}, false, ledger.Unknown},
	} {
		written := &memoryLedger{}
		d := &restoreDetector{Ledger: written}
		for _, e := range []ledger.Entry{response(0, 2, 10), c.last} {
			if err := d.Append(e); err != nil {
				t.Fatal(err)
			}
		}
		if _, replaced := d.state(); replaced != c.replaced || written.entries[1].Outcome != c.outcome {
			t.Errorf("%s: got replaced %t and %s, want %t and %s", name, replaced, written.entries[1].Outcome, c.replaced, c.outcome)
		}
	}
}
