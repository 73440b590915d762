//go:build integration

package load

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// TestWriteTimeoutAndCancellation writes to a frozen member. Each request must return when it times out or is canceled.
func TestWriteTimeoutAndCancellation(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	_, err := client.Put(t.Context(), "k", "v")
	check(t, err)
	m.Signal(t, syscall.SIGSTOP)
	newTestWorker := func(timeout time.Duration) *worker {
		l := &Load{options: Options{RequestTimeout: timeout}.withDefaults(), recorder: NewRecorder(digestKey(), nil)}
		return newWorker(l, 0, newRoster([]Target{m}).newPool(harness.Access{}))
	}
	shortTimeout := newTestWorker(300 * time.Millisecond)
	longTimeout := newTestWorker(time.Hour)
	put := operation{seq: 1, kind: ledger.OpPut, edits: []edit{{key: "k", value: "v"}}}
	for shortTimeout.write(t.Context(), client, put).Outcome == ledger.Acknowledged {
		// SIGSTOP takes a moment to arrive, so keep writing until the member is frozen.
	}
	for _, o := range []operation{
		put,
		{seq: 2, kind: ledger.OpGrant, lease: 7, ttl: 60},
		{seq: 3, kind: ledger.OpTxn, edits: []edit{{key: "k", value: "v"}}},
	} {
		cancelCtx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(100*time.Millisecond, cancel)
		timedOut := shortTimeout.write(t.Context(), client, o)
		canceled := longTimeout.write(cancelCtx, client, o)
		for want, entry := range map[error]ledger.Entry{context.DeadlineExceeded: timedOut, context.Canceled: canceled} {
			if entry.Outcome != ledger.Unknown || entry.Reason != want.Error() {
				t.Errorf("%s: got outcome %s with reason %q, want unknown with reason %q", o.kind, entry.Outcome, entry.Reason, want)
			}
		}
	}
}
