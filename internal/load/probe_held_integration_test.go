//go:build integration

package load

import (
	"context"
	"errors"
	"path"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// laggingLeaseClient rejects the first renewal, like a member that has not yet applied its log.
type laggingLeaseClient struct {
	clientv3.Lease
	refused bool
}

func (b *laggingLeaseClient) KeepAliveOnce(ctx context.Context, id clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	if b.refused {
		return b.Lease.KeepAliveOnce(ctx, id)
	}
	b.refused = true
	return nil, rpctypes.ErrGRPCTimeoutWaitAppliedIndex
}

func TestHeldProbeAfterRestart(t *testing.T) {
	m := loadtest.StartMember(t)
	workload := idleLoad(m)
	workload.Hold(t.Context())()
	m.Kill(t)
	m.Start(t)
	client := m.Dial(t)
	client.Lease = &laggingLeaseClient{Lease: client.Lease}
	result := workload.RunProbes(t.Context(), []Member{{m.Name(), client}}, HeldLeases())
	check(t, result.Err)
	if len(result.Violations) > 0 || len(result.Completed) != 1 {
		t.Errorf("got %+v, want a completed probe without violations", result)
	}
	remaining, err := client.Get(t.Context(), lockKeyRoot, clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(t, err)
	if remaining.Count != 1 {
		t.Errorf("got %d remaining keys, want only the key without a lease", remaining.Count)
	}
}

func TestHeldProbeWithoutLockHasNotRun(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	for _, key := range []string{"/other", newLockKeys(lockKeyRoot + "1/").detached} { // the second is from an incomplete acquisition
		_, err := client.Put(t.Context(), key, "x")
		check(t, err)
		result := idleLoad(m).RunProbes(t.Context(), []Member{{m.Name(), client}}, HeldLeases())
		if result.Err != nil || len(result.Completed) > 0 || len(result.Inapplicable) != 1 {
			t.Errorf("with key %s: got %+v, want only an inapplicable probe", key, result)
		}
	}
}

// flakyLedger fails the first put that it is given, so that the put appears to have failed.
type flakyLedger struct {
	Ledger
	failed bool
}

func (l *flakyLedger) Append(entry ledger.Entry) error {
	if entry.Op == ledger.OpPut && !l.failed {
		l.failed = true
		return rpctypes.ErrTimeout
	}
	return l.Ledger.Append(entry)
}

func TestHoldReplacesIncompleteLock(t *testing.T) {
	m := loadtest.StartMember(t)
	workload := idleLoad(m)
	workload.options.Ledger = &flakyLedger{Ledger: newMemLedger()}
	defer workload.Hold(t.Context())()
	client := m.Dial(t)
	check(t, await.Until(t.Context(), await.Condition{Name: "a complete lock", Timeout: 30 * time.Second}, func(ctx context.Context) error {
		resp, err := client.Get(ctx, lockKeyRoot, clientv3.WithLastKey()...)
		if err == nil && (len(resp.Kvs) == 0 || path.Base(string(resp.Kvs[0].Key)) != sessionKeyName) {
			err = errors.New("the last lock has no session key")
		}
		return err
	}))
}
