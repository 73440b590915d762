package harness

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// flakyClusterID is the cluster ID in the responses of a flakyKV.
const flakyClusterID = 7

// flakyKV fails one Put with each of errs and then succeeds.
type flakyKV struct {
	pb.UnimplementedKVServer
	errs     []error
	requests atomic.Int64
}

func (e *flakyKV) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	if n := int(e.requests.Add(1)); n <= len(e.errs) {
		return nil, e.errs[n-1]
	}
	return &pb.PutResponse{Header: &pb.ResponseHeader{ClusterId: flakyClusterID}}, nil
}

func (e *flakyKV) serve(t *testing.T) (url string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, e)
	go func() { _ = server.Serve(listener) }() // returns on Stop
	t.Cleanup(server.Stop)
	return "http://" + listener.Addr().String()
}

func TestPatientClientRetriesDuringElection(t *testing.T) {
	dropped := status.Error(codes.Unknown, "raft proposal dropped")
	elections := []error{
		dropped, rpctypes.ErrGRPCNoLeader, rpctypes.ErrGRPCLeaderChanged, rpctypes.ErrGRPCTimeoutDueToLeaderFail, rpctypes.ErrGRPCTimeout,
		rpctypes.ErrGRPCRequestTooManyRequests,
	}
	for name, tc := range map[string]struct {
		errs     []error
		access   Access
		want     error // as returned by the client
		requests int64
	}{
		"patient":     {errs: elections, access: Access{Cluster: flakyClusterID, Patience: time.Minute}, requests: int64(len(elections)) + 1},
		"not patient": {errs: elections, access: Access{Cluster: flakyClusterID}, want: dropped, requests: 1},
		"permanent error": {
			errs:     []error{rpctypes.ErrGRPCNoSpace},
			access:   Access{Patience: time.Minute},
			want:     rpctypes.ErrNoSpace,
			requests: 1,
		},
		"different cluster": {access: Access{Cluster: flakyClusterID + 1, Patience: time.Minute}, want: ErrForeignCluster, requests: 1},
	} {
		t.Run(name, func(t *testing.T) {
			server := &flakyKV{errs: tc.errs}
			_, err := dial(t, server.serve(t), tc.access).Put(t.Context(), "k", "v")
			// An error that was sent over gRPC may match only by its message.
			sameMessage := err != nil && tc.want != nil && err.Error() == tc.want.Error()
			if !errors.Is(err, tc.want) && !sameMessage {
				t.Errorf("got %v, want %v", err, tc.want)
			}
			if requests := server.requests.Load(); requests != tc.requests {
				t.Errorf("got %d requests, want %d", requests, tc.requests)
			}
		})
	}
}

// The server returns each error as etcd's handlers do, so that the client sees it as it would in a real cluster.
func TestPatientClientRetriesEveryTransientError(t *testing.T) {
	for name, transient := range map[string]error{
		"no leader":             rpctypes.ErrGRPCNoLeader,
		"not the leader":        rpctypes.ErrGRPCNotLeader,
		"leader changed":        rpctypes.ErrGRPCLeaderChanged,
		"timeout":               rpctypes.ErrGRPCTimeout,
		"leader failed":         rpctypes.ErrGRPCTimeoutDueToLeaderFail,
		"connection lost":       rpctypes.ErrGRPCTimeoutDueToConnectionLost,
		"applied index is late": rpctypes.ErrGRPCTimeoutWaitAppliedIndex,
		"too many requests":     rpctypes.ErrTooManyRequests,
		"proposal dropped":      errors.New("raft proposal dropped"),
		"proposal timed out":    context.DeadlineExceeded,
	} {
		t.Run(name, func(t *testing.T) {
			server := &flakyKV{errs: []error{transient}}
			if _, err := dial(t, server.serve(t), Access{Patience: time.Minute}).Put(t.Context(), "k", "v"); err != nil {
				t.Errorf("got %v, want the retry to succeed", err)
			}
		})
	}
}

// The member times out every request for a minute, as if it were paused or waiting for its disk.
func TestPatientClientOutlastsSlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		var patient Access
		Patient(&patient)
		recovers := time.Now().Add(time.Minute)
		invoke := func(ctx context.Context, _ string, _, _ any, _ *grpc.ClientConn, _ ...grpc.CallOption) error {
			requestCtx, cancel := context.WithTimeout(ctx, 7*time.Second) // etcd's request timeout
			defer cancel()
			if time.Now().After(recovers) {
				return nil
			}
			<-requestCtx.Done()
			return rpctypes.ErrGRPCTimeout
		}
		if err := patient.retryUnary(ctx, "UserList", nil, nil, nil, invoke); err != nil {
			t.Errorf("got %v, want no error", err)
		}
	})
}

// leaderlessKV fails the first Put with "no leader". On a retry, it calls onRetry and never responds.
type leaderlessKV struct {
	pb.UnimplementedKVServer
	requests atomic.Int64
	onRetry  func()
}

func (n *leaderlessKV) Put(ctx context.Context, _ *pb.PutRequest) (*pb.PutResponse, error) {
	if n.requests.Add(1) == 1 {
		return nil, rpctypes.ErrGRPCNoLeader
	}
	n.onRetry()
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestCanceledRetryReturnsLastEtcdError(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	server := grpc.NewServer()
	kv := &leaderlessKV{onRetry: cancel}
	pb.RegisterKVServer(server, kv)
	go func() { _ = server.Serve(listener) }() // returns on Stop
	defer server.Stop()
	client := dial(t, "http://"+listener.Addr().String(), Access{Patience: time.Minute})
	if _, err := client.Put(ctx, "k", "v"); !errors.Is(err, rpctypes.ErrNoLeader) {
		t.Errorf("got %v, want ErrNoLeader", err)
	}
	if _, err := client.Put(ctx, "k", "v"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
