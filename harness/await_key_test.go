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

const (
	laggingClusterID = 7
	staleRevision    = 5 // the key's revision while the member is lagging
	awaitedRevision  = 9 // the revision that AwaitKey waits for
)

// laggingMember serves a key at an old revision until applied is closed, and at finalRevision afterwards. Like etcd, it blocks
// linearizable reads until it has caught up.
type laggingMember struct {
	pb.UnimplementedKVServer
	finalRevision int64
	applied       chan struct{}
}

func (m *laggingMember) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	revision := int64(staleRevision)
	if !r.Serializable {
		select {
		case <-m.applied:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	select {
	case <-m.applied:
		revision = m.finalRevision
	default:
	}
	return &pb.RangeResponse{
		Header: &pb.ResponseHeader{ClusterId: laggingClusterID, Revision: revision},
		Kvs:    []*mvccpb.KeyValue{{Key: r.Key, ModRevision: revision}},
		Count:  1,
	}, nil
}

func TestAwaitKeyDistinguishesLagFromDivergence(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		delay         time.Duration
		finalRevision int64
		want          error
	}{
		"lagging":                       {delay: 2500 * time.Millisecond, finalRevision: awaitedRevision},
		"diverged at a lower revision":  {finalRevision: awaitedRevision - 1, want: ErrDiverged},
		"diverged at a higher revision": {finalRevision: awaitedRevision + 1, want: ErrDiverged},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			member := &laggingMember{finalRevision: tc.finalRevision, applied: make(chan struct{})}
			time.AfterFunc(tc.delay, func() { close(member.applied) })
			server := grpc.NewServer()
			pb.RegisterKVServer(server, member)
			go func() { _ = server.Serve(listener) }() // returns on Stop
			t.Cleanup(server.Stop)
			started := Started{Seat: Seat{Name: "m1"}, Endpoint: Endpoint{Client: "http://" + listener.Addr().String()}}
			err = Attach(laggingClusterID, []Started{started}, Access{}).Members()[0].AwaitKey(t.Context(), "k", awaitedRevision, 20*time.Second)
			if !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}
