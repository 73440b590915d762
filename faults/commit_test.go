package faults

import (
	"context"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
)

// readableMember serves linearizable reads, and fails each write with writeErr unless that is nil.
type readableMember struct {
	pb.UnimplementedKVServer
	writeErr error
}

func (*readableMember) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: &pb.ResponseHeader{ClusterId: 1}}, nil
}

func (m *readableMember) DeleteRange(context.Context, *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	return &pb.DeleteRangeResponse{Header: &pb.ResponseHeader{ClusterId: 1}}, m.writeErr
}

func TestAReadDoesNotProveACommittedWrite(t *testing.T) {
	for writeErr, want := range map[error]bool{nil: true, rpctypes.ErrGRPCCorrupt: true, rpctypes.ErrGRPCPermissionDenied: false} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := grpc.NewServer()
		pb.RegisterKVServer(server, &readableMember{writeErr: writeErr})
		go func() { _ = server.Serve(listener) }() // returns on Stop
		t.Cleanup(server.Stop)
		started := harness.Started{Seat: harness.Seat{Name: "m1"}, Endpoint: harness.Endpoint{Client: "http://" + listener.Addr().String()}}
		scene := Scene{Cluster: harness.Attach(1, []harness.Started{started}, harness.Access{})}
		proof, err := ObserveQuorum(t.Context(), scene, []string{"m1"}, nil)
		if err != nil || proof.Lost || proof.Committed != want {
			t.Errorf("writes end with %v: got %+v, %v; want a committed write: %t", writeErr, proof, err, want)
		}
	}
}
