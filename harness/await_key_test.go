package harness

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
)

// laggingMember serves a key at its old revision until applied is closed, and at revision "at" afterwards.
type laggingMember struct {
	pb.UnimplementedKVServer
	at      int64
	applied chan struct{}
}

func (m *laggingMember) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	revision := int64(5)
	if !r.Serializable {
		select {
		case <-m.applied:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	select {
	case <-m.applied:
		revision = m.at
	default:
	}
	return &pb.RangeResponse{
		Header: &pb.ResponseHeader{ClusterId: 7, Revision: revision},
		Kvs:    []*mvccpb.KeyValue{{Key: r.Key, ModRevision: revision}},
		Count:  1,
	}, nil
}

func TestAwaitKeyDistinguishesLagFromDivergence(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		delay time.Duration
		at    int64
		want  error
	}{
		"lagging":                       {delay: 2500 * time.Millisecond, at: 9},
		"diverged at a lower revision":  {at: 8, want: ErrDiverged},
		"diverged at a higher revision": {at: 10, want: ErrDiverged},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			member := &laggingMember{at: tc.at, applied: make(chan struct{})}
			time.AfterFunc(tc.delay, func() { close(member.applied) })
			server := grpc.NewServer()
			pb.RegisterKVServer(server, member)
			go func() { _ = server.Serve(listener) }() // returns on Stop
			t.Cleanup(server.Stop)
			started := Started{Seat: Seat{Name: "m1"}, Endpoint: Endpoint{Client: "http://" + listener.Addr().String()}}
			err = Attach(7, []Started{started}, Access{}).Members()[0].AwaitKey(t.Context(), "k", 9, 20*time.Second)
			if !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}
