package load

import (
	"context"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestLeasesAreGrantedAgainIfTheyEndBeforeTheyAreUsed(t *testing.T) {
	m := loadtest.StartMember(t)
	busy := sync.OnceFunc(func() { <-time.After((shortTTL + 2) * time.Second) }) // the machine, between a grant and its first key
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.URL()}, DialOptions: []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
			opts ...grpc.CallOption,
		) error {
			if method == "/etcdserverpb.KV/Put" {
				busy()
			}
			return invoke(ctx, method, req, reply, conn, opts...)
		}),
	}})
	check(t, err)
	t.Cleanup(func() { check(t, client.Close()) })
	running := &Load{options: Options{Ledger: newBook()}, told: NewRecorder(digestKey(), nil)}
	u := &prober{load: running, client: client, member: m.Name(), digest: ledger.Digester(digestKey())}
	check(t, u.leases(t.Context()))
	if len(u.wrong) > 0 {
		t.Errorf("found %+v in a sound etcd", u.wrong)
	}
}
