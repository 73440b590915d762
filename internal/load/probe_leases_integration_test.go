//go:build integration

package load

import (
	"context"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestLeaseProbeRetriesOnSlowMachine(t *testing.T) {
	m := loadtest.StartMember(t)
	// Simulate a machine that stalls between a grant and the first put.
	stall := sync.OnceFunc(func() { <-time.After((minLeaseTTL + 2) * time.Second) })
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.URL()}, DialOptions: []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
			opts ...grpc.CallOption,
		) error {
			if method == "/etcdserverpb.KV/Put" {
				stall()
			}
			return invoke(ctx, method, req, reply, conn, opts...)
		}),
	}})
	check(t, err)
	t.Cleanup(func() { check(t, client.Close()) })
	workload := &Load{options: Options{Ledger: newMemLedger()}.withDefaults(), recorder: NewRecorder(digestKey(), nil)}
	p := workload.newProber(client, m.Name())
	p.members = []Member{{m.Name(), client}}
	check(t, probeLeases(t.Context(), p))
	if len(p.violations) > 0 {
		t.Errorf("got violations %+v, want none", p.violations)
	}
}

// Each election extends all leases, so a lease can rightly outlive the grace period.
func TestLeaseProbeAllowsForRepeatedElections(t *testing.T) {
	t.Parallel()
	m := loadtest.StartMember(t)
	other := m.Dial(t)
	stable := time.Now().Add(expiryGracePeriod + 3*minLeaseTTL*time.Second)
	var elections uint64
	// Simulate an election after each read of a key with a lease.
	elect := func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		opts ...grpc.CallOption,
	) error {
		err := invoke(ctx, method, req, reply, conn, opts...)
		if resp, isRead := reply.(*pb.RangeResponse); isRead && err == nil {
			if len(resp.Kvs) > 0 && time.Now().Before(stable) {
				elections++
				_, _ = other.KeepAliveOnce(ctx, clientv3.LeaseID(resp.Kvs[0].Lease)) // on a busy machine, the lease may have expired
			}
			resp.Header.RaftTerm += elections
		}
		return err
	}
	dialOptions := []grpc.DialOption{grpc.WithChainUnaryInterceptor(elect)}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.URL()}, DialOptions: dialOptions})
	check(t, err)
	t.Cleanup(func() { check(t, client.Close()) })
	if result := idleLoad(m).RunProbes(t.Context(), []Member{{m.Name(), client}}, Leases()); result.Err != nil || len(result.Violations) > 0 {
		t.Errorf("got %+v, want a completed probe without violations", result)
	}
}
