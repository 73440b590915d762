package load

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// TestACallIsGivenUp writes to a member that answers nobody: the call ends at its deadline, or when it is cut off.
func TestACallIsGivenUp(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	_, err := client.Put(t.Context(), "k", "v")
	check(t, err)
	m.Signal(t, syscall.SIGSTOP)
	calling := func(timeout time.Duration) *worker {
		l := &Load{options: Options{CallTimeout: timeout}, told: NewRecorder(digestKey(), nil)}
		return &worker{load: l, digest: ledger.Digester(digestKey())}
	}
	hasty, patient := calling(300*time.Millisecond), calling(time.Hour)
	put := operation{seq: 1, op: ledger.OpPut, edits: []edit{{key: "k", value: "v"}}}
	for hasty.call(t.Context(), client, put).Outcome == ledger.Acknowledged { // it takes a moment to freeze
	}
	for _, o := range []operation{
		put, {seq: 2, op: ledger.OpGrant, lease: 7, ttl: 60},
		{seq: 3, op: ledger.OpTxn, edits: []edit{{key: "k", value: "v"}}},
	} {
		ended, cancel := context.WithCancel(t.Context())
		time.AfterFunc(100*time.Millisecond, cancel)
		for want, entry := range map[error]ledger.Entry{
			context.DeadlineExceeded: hasty.call(t.Context(), client, o),
			context.Canceled:         patient.call(ended, client, o),
		} {
			if entry.Outcome != ledger.Unknown || entry.Reason != want.Error() {
				t.Errorf("%s: %s because of %q, want %q", o.op, entry.Outcome, entry.Reason, want)
			}
		}
	}
}
