package harness

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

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

func dial(t *testing.T, clientURL string, access Access) *clientv3.Client {
	t.Helper()
	client, err := Dial(clientURL, access)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// calls returns one call for each kind of request that a drill makes, including streams.
func calls() map[string]func(context.Context, *clientv3.Client) error {
	return map[string]func(context.Context, *clientv3.Client) error{
		"get":     func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.Get(ctx, "k")) },
		"put":     func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.Put(ctx, "k", "v")) },
		"txn":     func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.Txn(ctx).Commit()) },
		"grant":   func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.Grant(ctx, 60)) },
		"leases":  func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.Leases(ctx)) },
		"members": func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.MemberList(ctx)) },
		"alarms":  func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.AlarmList(ctx)) },
		"auth":    func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.AuthStatus(ctx)) },
		"status":  func(ctx context.Context, c *clientv3.Client) error { return errorOf(c.Status(ctx, c.Endpoints()[0])) },
		"hash": func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.HashKV(ctx, c.Endpoints()[0], 0))
		},
		"defragment": func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.Defragment(ctx, c.Endpoints()[0]))
		},
		"raw grant": func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(pb.NewLeaseClient(c.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 60}))
		},
		"watch": func(ctx context.Context, c *clientv3.Client) error {
			resp := <-c.Watch(ctx, "k", clientv3.WithCreatedNotify())
			return resp.Err()
		},
		"snapshot": func(ctx context.Context, c *clientv3.Client) error {
			stream, err := c.Snapshot(ctx)
			if err != nil {
				return err
			}
			defer func() { _ = stream.Close() }()
			_, err = io.Copy(io.Discard, stream)
			return err
		},
	}
}

func errorOf[T any](_ T, err error) error { return err }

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

// lateAuth is an auth server that reports an expired login deadline just before the client's own deadline expires.
type lateAuth struct{ pb.UnimplementedAuthServer }

func (lateAuth) Authenticate(context.Context, *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	return nil, status.Error(codes.DeadlineExceeded, "context deadline exceeded")
}

func TestLoginTimeoutIsDeadlineExceeded(t *testing.T) {
	url := serve(t, func(server *grpc.Server) { pb.RegisterAuthServer(server, lateAuth{}) })
	client, err := Dial(url, Access{Login: Login{User: "root", Password: "secret"}})
	if client != nil || !errors.Is(err, ErrNoLogin) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, %v, want ErrNoLogin and context.DeadlineExceeded", client, err)
	}
	if err == nil || !strings.Contains(err.Error(), "as root") || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want an error with the user name and without the password", err)
	}
}

// oldMaintenance mimics etcd 3.4, whose Alarm response has no header.
type oldMaintenance struct {
	pb.UnimplementedMaintenanceServer
	cluster uint64
}

func (m oldMaintenance) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: &pb.ResponseHeader{ClusterId: m.cluster}}, nil
}

func (oldMaintenance) Alarm(context.Context, *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	return &pb.AlarmResponse{}, nil
}

func (oldMaintenance) HashKV(context.Context, *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	return &pb.HashKVResponse{}, nil
}

func TestOnlyAnAlarmMayLackTheClusterID(t *testing.T) {
	url := serve(t, func(server *grpc.Server) { pb.RegisterMaintenanceServer(server, oldMaintenance{cluster: 7}) })
	ctx := t.Context()
	if err := calls()["alarms"](ctx, dial(t, url, Access{Cluster: 7})); err != nil {
		t.Errorf("alarms from the expected cluster: got %v, want no error", err)
	}
	if err := calls()["alarms"](ctx, dial(t, url, Access{Cluster: 8})); !errors.Is(err, ErrForeignCluster) {
		t.Errorf("alarms from a different cluster: got %v, want ErrForeignCluster", err)
	}
	if err := calls()["hash"](ctx, dial(t, url, Access{Cluster: 7})); !errors.Is(err, ErrForeignCluster) {
		t.Errorf("hash without a header: got %v, want ErrForeignCluster", err)
	}
}

// serve starts a gRPC server and returns its URL.
func serve(t *testing.T, register func(*grpc.Server)) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	register(server)
	go func() { _ = server.Serve(listener) }() // returns on Stop
	t.Cleanup(server.Stop)
	return "http://" + listener.Addr().String()
}
