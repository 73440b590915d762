package observe

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// kept is a ledger in memory.
type kept struct{ entries []ledger.Entry }

func (k *kept) Append(e ledger.Entry) error { k.entries = append(k.entries, e); return nil }
func (*kept) Flush() error                  { return nil }
func (*kept) End() error                    { return nil }

func TestAnswersOfARestoredClusterAreNoticed(t *testing.T) {
	start := time.Now()
	answer := func(call, end int, revision int64) ledger.Entry {
		return ledger.Entry{
			Outcome: ledger.Acknowledged, Owns: true, Revision: revision,
			Call: start.Add(time.Duration(call) * time.Second), Return: start.Add(time.Duration(end) * time.Second),
		}
	}
	for name, c := range map[string]struct {
		last     ledger.Entry
		replaced bool
		outcome  ledger.Outcome
	}{
		"a later revision":              {answer(3, 4, 12), false, ledger.Acknowledged},
		"an answer that was overtaken":  {answer(1, 4, 9), false, ledger.Acknowledged},
		"an earlier revision afterward": {answer(3, 4, 9), true, ledger.Unknown},
		"another cluster":               {ledger.Entry{Outcome: ledger.Unknown, Reason: harness.ErrForeignCluster.Error()}, true, ledger.Unknown},
		"no answer":                     {ledger.Entry{Outcome: ledger.Unknown, Reason: "deadline exceeded"}, false, ledger.Unknown},
	} {
		written := &kept{}
		n := &restoreDetector{Ledger: written}
		for _, e := range []ledger.Entry{answer(0, 2, 10), c.last} {
			if err := n.Append(e); err != nil {
				t.Fatal(err)
			}
		}
		if _, replaced := n.state(); replaced != c.replaced || written.entries[1].Outcome != c.outcome {
			t.Errorf("%s: replaced %v, %s", name, replaced, written.entries[1].Outcome)
		}
	}
}
