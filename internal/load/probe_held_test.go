package load

import (
	"context"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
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
	workload := &Load{
		options:  Options{Ledger: newMemLedger(), Targets: []Target{m}, Access: harness.Access{}, DigestKey: digestKey()}.withDefaults(),
		recorder: NewRecorder(digestKey(), nil),
	}
	workload.Hold(t.Context())()
	m.Kill(t)
	m.Start(t)
	client := m.Dial(t)
	client.Lease = &laggingLeaseClient{Lease: client.Lease}
	result := workload.RunProbes(t.Context(), client, m.Name(), HeldLeases())
	check(t, result.Err)
	if len(result.Violations) > 0 {
		t.Errorf("got violations %+v, want none", result.Violations)
	}
	remaining, err := client.Get(t.Context(), lockKeyRoot, clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(t, err)
	if remaining.Count != 1 {
		t.Errorf("got %d remaining keys, want only the key without a lease", remaining.Count)
	}
}
