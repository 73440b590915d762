//go:build integration

package load

import (
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// A frozen member never responds, so the pause and Stop can only return by canceling the requests.
func TestOrdinaryClientDoesNotCountCanceledRequests(t *testing.T) {
	ctx := t.Context()
	member := loadtest.StartMember(t)
	l, err := Start(ctx, Options{
		Targets: []Target{member}, Ledger: newMemLedger(), Profile: Puts, Keys: 1, Workers: 1, WriteInterval: time.Hour, DigestKey: digestKey(),
	})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	before := member.Revision(t)
	client, err := l.StartOrdinaryClient(ctx, []string{member.Name()})
	check(t, err)
	await.Sleep(ctx, 5*ordinaryInterval)
	member.Signal(t, syscall.SIGSTOP)
	await.Sleep(ctx, longPending+3*ordinaryInterval)
	l.PauseWrites()
	member.Signal(t, syscall.SIGCONT)
	sample := client.Stop()
	_, err = l.Stop(ctx)
	check(t, err)
	if sample.Reads.Sent == 0 || sample.Pending == 0 || sample.Failures != nil {
		t.Errorf("got %+v, want successful and pending requests, and no failure", sample)
	}
	if after := member.Revision(t); after != before {
		t.Errorf("the revision went from %d to %d", before, after)
	}
}
