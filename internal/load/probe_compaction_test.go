package load

import (
	"context"
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestCompactionProbeRetriesTimeouts(t *testing.T) {
	m := loadtest.StartMember(t)
	for _, tc := range []struct {
		name     string
		timeouts int
		applied  bool // whether the requests that time out reach the member
		want     error
	}{
		{name: "applied", timeouts: 1, applied: true},
		{name: "dropped", timeouts: 2},
		{name: "never completed", timeouts: compactAttempts, want: rpctypes.ErrTimeout},
	} {
		t.Run(tc.name, func(t *testing.T) {
			timeouts := tc.timeouts
			timeOut := func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
				opts ...grpc.CallOption,
			) error {
				if method != "/etcdserverpb.KV/Compact" || timeouts == 0 {
					return invoke(ctx, method, req, reply, conn, opts...)
				}
				timeouts--
				if tc.applied {
					check(t, invoke(ctx, method, req, reply, conn, opts...))
				}
				return rpctypes.ErrGRPCTimeout
			}
			client, err := clientv3.New(clientv3.Config{
				Endpoints:   []string{m.URL()},
				DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(timeOut)},
			})
			check(t, err)
			t.Cleanup(func() { check(t, client.Close()) })
			workload := &Load{options: Options{Ledger: newMemLedger()}.withDefaults(), recorder: NewRecorder(digestKey(), nil)}
			p := workload.newProber(client, m.Name())
			if err := probeCompaction(t.Context(), p); !errors.Is(err, tc.want) {
				t.Errorf("got error %v, want %v", err, tc.want)
			}
			if len(p.violations) > 0 {
				t.Errorf("got violations %+v, want none", p.violations)
			}
		})
	}
}
