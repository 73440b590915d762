package fetch

import (
	"context"
	"errors"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
)

// listlessMember reports its status, but fails MemberList requests.
type listlessMember struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedClusterServer
	learner bool
	listErr error
}

func (m *listlessMember) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: &pb.ResponseHeader{ClusterId: 7, MemberId: 1}, IsLearner: m.learner}, nil
}

func (m *listlessMember) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	return nil, m.listErr
}

func TestSurveyReportsMemberListErrors(t *testing.T) {
	for name, c := range map[string]struct {
		member *listlessMember
		want   error
	}{
		"voting member":       {&listlessMember{listErr: rpctypes.ErrGRPCStopped}, rpctypes.ErrStopped},
		"learner":             {&listlessMember{listErr: rpctypes.ErrGRPCNotSupportedForLearner, learner: true}, nil},
		"anonymous user":      {&listlessMember{listErr: rpctypes.ErrGRPCUserEmpty}, nil},
		"missing permissions": {&listlessMember{listErr: rpctypes.ErrGRPCPermissionDenied}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			server := grpc.NewServer()
			pb.RegisterMaintenanceServer(server, c.member)
			pb.RegisterClusterServer(server, c.member)
			go func() { _ = server.Serve(listener) }()
			defer server.Stop()
			members, err := Living{Endpoints: []string{"http://" + listener.Addr().String()}}.Survey(t.Context())
			if !errors.Is(err, c.want) || (members[0].Fault == "") != (c.want == nil) {
				t.Errorf("got %+v, %v; want error %v", members, err, c.want)
			}
		})
	}
}
