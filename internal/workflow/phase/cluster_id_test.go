package phase

import (
	"context"
	"errors"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow/stubs"
)

// headerServer responds to every put with the given IDs.
type headerServer struct {
	pb.UnimplementedKVServer
	cluster, member uint64
}

func (s *headerServer) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	return &pb.PutResponse{Header: &pb.ResponseHeader{ClusterId: s.cluster, MemberId: s.member}}, nil
}

// serveHeaders starts a headerServer, and returns its URL.
func serveHeaders(t *testing.T, cluster, member uint64) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, &headerServer{cluster: cluster, member: member})
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	t.Cleanup(server.Stop)
	return "http://" + listener.Addr().String()
}

func TestWrongClusterIDIsAFindingIfTheMemberHasSentIt(t *testing.T) {
	for name, c := range map[string]struct {
		isOtherMember, isKilled, isFinding bool
	}{
		"the member":                       {isFinding: true},
		"a member of a different cluster":  {isOtherMember: true},
		"a successor that has the same ID": {isKilled: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := State{Drill: openTestDrill(t)}
			cluster := stubs.Cluster(t, &stubs.Node{})
			s.Drill.TrackCluster(cluster)
			m := cluster.Members()[0]
			err := m.Start(t.Context())
			if c.isKilled {
				err = errors.Join(err, m.Signal(t.Context(), harness.Kill))
			}
			id := uint64(m.ID())
			if c.isOtherMember {
				id++
			}
			client, dialErr := harness.DialContext(t.Context(), serveHeaders(t, uint64(cluster.ID())+1, id), cluster.Access()) // as the workload
			if err := errors.Join(err, dialErr); err != nil {
				t.Fatal(err)
			}
			defer client.Close() //nolint:errcheck // every request has completed
			if _, err := client.Put(t.Context(), "key", "value"); !errors.Is(err, harness.ErrForeignCluster) {
				t.Fatalf("got %v, want ErrForeignCluster", err)
			}

			err = s.RecordIncidents(t.Context(), stubs.ErrUnresponsive, nil)
			isFinding := s.Verdict.Outcome == verdict.Damaged && s.Verdict.Findings[0].Kind == verdict.WrongID
			if isFinding != c.isFinding || (err == nil) != c.isFinding {
				t.Errorf("got the findings %+v and the error %v, want a finding: %t", s.Verdict.Findings, err, c.isFinding)
			}
		})
	}
}
