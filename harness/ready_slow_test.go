package harness

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
)

// busyMember times out its first read, and every read that does not allow it more than needs.
type busyMember struct {
	pb.UnimplementedKVServer
	needs time.Duration
	asked atomic.Bool
}

func (m *busyMember) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	if !m.asked.Swap(true) {
		return nil, rpctypes.ErrGRPCTimeout
	}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= m.needs {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return &pb.RangeResponse{Header: &pb.ResponseHeader{ClusterId: 1, Revision: 9}, Kvs: []*mvccpb.KeyValue{{Key: r.Key}}}, nil
}

func attachBusyMember(t *testing.T, needs time.Duration) *Member {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, &busyMember{needs: needs})
	go func() { _ = server.Serve(listener) }() // returns on Stop
	t.Cleanup(server.Stop)
	started := Started{Seat: Seat{Name: "m1"}, Endpoint: Endpoint{Client: "http://" + listener.Addr().String()}}
	return Attach(1, []Started{started}, Access{}).Members()[0]
}

func TestRevisionIsRetried(t *testing.T) {
	t.Parallel()
	if revision, err := attachBusyMember(t, 0).Revision(t.Context()); revision != 9 || err != nil {
		t.Errorf("got %d, %v, want revision 9", revision, err)
	}
}
