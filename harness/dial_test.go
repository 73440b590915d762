package harness

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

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
