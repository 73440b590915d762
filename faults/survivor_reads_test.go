package faults

import (
	"context"
	"net"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
)

// leaderlessMember has no leader. It serves a serializable read only if the read allows it more than needs.
type leaderlessMember struct {
	pb.UnimplementedKVServer
	pb.UnimplementedMaintenanceServer
	needs time.Duration
}

func (*leaderlessMember) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: &pb.ResponseHeader{ClusterId: 1}}, nil
}

func (m *leaderlessMember) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	if deadline, _ := ctx.Deadline(); !r.Serializable || time.Until(deadline) <= m.needs {
		return nil, rpctypes.ErrGRPCTimeout
	}
	return &pb.RangeResponse{Header: &pb.ResponseHeader{ClusterId: 1}}, nil
}

// serve runs the member until the test ends.
func (m *leaderlessMember) serve(t *testing.T) *harness.Member {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, m)
	pb.RegisterMaintenanceServer(server, m)
	go func() { _ = server.Serve(listener) }() // returns on Stop
	t.Cleanup(server.Stop)
	started := harness.Started{Seat: harness.Seat{Name: "m1"}, Endpoint: harness.Endpoint{Client: "http://" + listener.Addr().String()}}
	return harness.Attach(1, []harness.Started{started}, harness.Access{}).Members()[0]
}

func TestSlowSerializableReadsAreNotAViolation(t *testing.T) {
	for needs, wantViolation := range map[time.Duration]bool{readTimeout: false, time.Hour: true} {
		probe, err := (&leaderlessMember{needs: needs}).serve(t).Probe(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(probe.Close)
		start := time.Now().Add(-2 * serializableReadTimeout)
		o := survivorObserver{member: "m1", probe: probe, window: DefaultWindow, start: start, readsFailingSince: start}
		if err := o.poll(t.Context()); (o.result.violation != "") != wantViolation {
			t.Errorf("reads that take %s: got violation %q and error %v, want a violation: %t", needs, o.result.violation, err, wantViolation)
		}
	}
}
