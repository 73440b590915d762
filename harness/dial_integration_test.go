//go:build integration

package harness

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// server is an embedded single-member etcd cluster.
type server struct {
	url     string
	cluster identity.ClusterID
}

func startServer(t *testing.T, token string) *server {
	t.Helper()
	config := etcdtest.Config("m1", t.TempDir())
	config.InitialClusterToken = token
	etcd := etcdtest.Start(t, config)
	return &server{
		url:     etcdtest.ClientURL(etcd),
		cluster: identity.ClusterID(etcd.Server.Cluster().ID()),
	}
}

func TestDialRejectsResponsesFromOtherClusters(t *testing.T) {
	old := startServer(t, "old")
	for name, call := range calls() {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			if err := call(ctx, dial(t, old.url, Access{Cluster: old.cluster})); err != nil {
				t.Errorf("expected cluster: got %v, want no error", err)
			}
			if err := call(ctx, dial(t, old.url, Access{})); err != nil {
				t.Errorf("any cluster: got %v, want no error", err)
			}
			if err := call(ctx, dial(t, old.url, Access{Cluster: old.cluster + 1})); !errors.Is(err, ErrForeignCluster) {
				t.Errorf("different cluster: got %v, want ErrForeignCluster", err)
			}
		})
	}
}

// Without the cluster ID check, etcd's client continues with any cluster that starts at the old address.
func TestDialDetectsNewClusterAtOldAddress(t *testing.T) {
	ctx := t.Context()
	old := startServer(t, "old")
	newCluster := startServer(t, "new")
	proxy := newSwitchingProxy(t)
	proxy.switchTo(old)
	client := dial(t, proxy.url(), Access{Cluster: old.cluster})
	naive := dial(t, proxy.url(), Access{})
	events := client.Watch(ctx, "k", clientv3.WithCreatedNotify())
	if resp := <-events; !resp.Created || resp.Err() != nil {
		t.Fatalf("the watch was not created: %+v", resp)
	}
	proxy.switchTo(newCluster)

	if resp := <-events; !errors.Is(resp.Err(), ErrForeignCluster) {
		t.Errorf("watch: got %+v, %v, want ErrForeignCluster", resp, resp.Err())
	}
	if _, err := client.Put(ctx, "k", "v"); !errors.Is(err, ErrForeignCluster) {
		t.Errorf("put: got %v, want ErrForeignCluster", err)
	}
	response, err := naive.Get(ctx, "k")
	if err != nil || identity.ClusterID(response.Header.ClusterId) != newCluster.cluster {
		t.Errorf("unchecked client: got %v, %v, want a response from the new cluster", response, err)
	}
}

// A snapshot stream has no cluster ID. In this test, the server changes between the status request and the snapshot request.
func TestDialRejectsSnapshotFromOtherCluster(t *testing.T) {
	ctx := t.Context()
	old := startServer(t, "old")
	newCluster := startServer(t, "new")
	proxy := newSwitchingProxy(t)
	proxy.switchTo(old)
	requests := 0
	switchTo := func(
		ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		proxy.switchTo(newCluster)
		conn.WaitForStateChange(ctx, connectivity.Ready) // a stream opened on the old connection would be retried
		requests++
		return open(ctx, desc, conn, method, append(opts, grpc.WaitForReady(true))...)
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{proxy.url()},
		Logger:      zap.NewNop(),
		DialOptions: append(Access{Cluster: old.cluster}.interceptors(), grpc.WithChainStreamInterceptor(switchTo)),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	if err := calls()["snapshot"](ctx, client); !errors.Is(err, ErrForeignCluster) {
		t.Errorf("got %v, want ErrForeignCluster", err)
	}
	if requests != 1 {
		t.Errorf("got %d snapshot requests, want 1", requests)
	}
}

// switchingProxy is a TCP proxy whose target server can be changed.
type switchingProxy struct {
	listener net.Listener
	mu       sync.Mutex
	target   string
	open     []net.Conn
}

func newSwitchingProxy(t *testing.T) *switchingProxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &switchingProxy{listener: listener}
	t.Cleanup(func() {
		_ = listener.Close()
		s.switchTo(&server{})
	})
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			s.connect(conn)
		}
	}()
	return s
}

func (s *switchingProxy) url() string { return "http://" + s.listener.Addr().String() }

// switchTo closes all connections and forwards new ones to the given server.
func (s *switchingProxy) switchTo(to *server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.target = strings.TrimPrefix(to.url, "http://")
	for _, conn := range s.open {
		_ = conn.Close()
	}
	s.open = nil
}

func (s *switchingProxy) connect(from net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	to, err := net.Dial("tcp", s.target)
	if err != nil {
		_ = from.Close()
		return
	}
	s.open = append(s.open, from, to)
	go func() { _, _ = io.Copy(to, from) }()
	go func() { _, _ = io.Copy(from, to) }()
}
