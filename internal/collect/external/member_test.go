package external

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// member is a fake etcd member that serves a fixed status and member list.
type member struct {
	pb.UnimplementedClusterServer
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedKVServer
	header  *pb.ResponseHeader
	list    []*pb.Member
	applied uint64
	leader  uint64
	errors  []string
	learner bool
	readErr error    // the response to a read
	links   []uint64 // IDs of the connected peers; nil if the member serves no metrics
}

func (m member) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	return &pb.MemberListResponse{Header: m.header, Members: m.list}, nil
}

func (m member) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{
		Header:           m.header,
		RaftIndex:        m.applied,
		RaftAppliedIndex: m.applied,
		Leader:           m.leader,
		Errors:           m.errors,
		IsLearner:        m.learner,
	}, nil
}

func (m member) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: m.header}, m.readErr
}

// serve starts the fake member and returns its URL.
func serve(t *testing.T, m member) string {
	t.Helper()
	return listen(t, func(server *grpc.Server) {
		pb.RegisterClusterServer(server, m)
		pb.RegisterMaintenanceServer(server, m)
		pb.RegisterKVServer(server, m)
	}, m.metrics)
}

func (m member) metrics(w http.ResponseWriter, r *http.Request) {
	if m.links == nil {
		http.NotFound(w, r)
		return
	}
	for _, id := range m.links {
		_, _ = fmt.Fprintf(w, "etcd_network_active_peers{Local=\"%x\",Remote=\"%x\"} 1\n", m.header.MemberId, id)
	}
}

// listen starts a gRPC server and returns its URL. HTTP/1 requests go to the optional plain handler.
func listen(t *testing.T, register func(*grpc.Server), plain ...http.HandlerFunc) string {
	t.Helper()
	services := grpc.NewServer()
	register(services)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 2 || len(plain) == 0 {
			services.ServeHTTP(w, r)
			return
		}
		plain[0](w, r)
	}))
	server.Config.Protocols = &http.Protocols{}
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}
