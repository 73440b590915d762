package load

import (
	"context"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// behind refuses the first renewal, as a member does that has not applied its log yet.
type behind struct {
	clientv3.Lease
	refused bool
}

func (b *behind) KeepAliveOnce(ctx context.Context, id clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	if b.refused {
		return b.Lease.KeepAliveOnce(ctx, id)
	}
	b.refused = true
	return nil, rpctypes.ErrGRPCTimeoutWaitAppliedIndex
}

func TestWhatAClientHeldIsUsedAfterAKill(t *testing.T) {
	m := loadtest.StartMember(t)
	running := &Load{
		options: Options{Ledger: newBook(), Targets: []Target{m}, Access: harness.Access{}, DigestKey: digestKey()}.withDefaults(),
		told:    NewRecorder(digestKey(), nil),
	}
	running.Hold(t.Context())()
	m.Kill(t)
	m.Start(t)
	client := m.Dial(t)
	client.Lease = &behind{Lease: client.Lease}
	used := running.Use(t.Context(), client, m.Name(), Held())
	check(t, used.Undone)
	if len(used.Breaches) > 0 {
		t.Errorf("found %+v in a sound etcd", used.Breaches)
	}
	left, err := client.Get(t.Context(), heldPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(t, err)
	if left.Count != 1 {
		t.Errorf("%d keys are left, not the one without a lease", left.Count)
	}
}
