package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// DialOption changes how the client of a member asks.
type DialOption func(*Access)

// Patient has the client ask again while the cluster elects a leader or a member falls behind, see Access.Patience. Both happen in healthy
// clusters: an election on a busy machine, and a member that falls behind on a slow disk.
func Patient(a *Access) { a.Patience = answeredWithin }

// answeredWithin is longer than several failed elections, which etcd repeats every one or two seconds, and longer than a slow disk needs
// to delete the keys of many leases that end at once.
const answeredWithin = 2 * time.Minute

// repeat is a grpc.UnaryClientInterceptor. When patience ends, what etcd said last is returned as it was said.
func (a Access) repeat(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	var said error
	waited := await.Until(ctx, await.Condition{Name: "an answer", Timeout: a.Patience}, func(ctx context.Context) error {
		err := invoke(ctx, method, req, reply, conn, opts...)
		if code := status.Code(err); said != nil && (code == codes.DeadlineExceeded || code == codes.Canceled) {
			return said // that the wait was cut off hides why there was need of it
		}
		said = err
		if passing(err) {
			return err
		}
		return nil
	})
	if said == nil {
		return waited // of a context that had ended before
	}
	return said
}

// passing tells whether etcd gave this error because it had no leader at the time, or another one than before, or was behind. What was
// asked may have been done.
func passing(err error) bool {
	if err == nil {
		return false
	}
	var known rpctypes.EtcdError
	if errors.As(rpctypes.Error(err), &known) {
		return slices.ContainsFunc([]error{
			rpctypes.ErrNoLeader, rpctypes.ErrNotLeader, rpctypes.ErrLeaderChanged, rpctypes.ErrTimeout, rpctypes.ErrTimeoutDueToLeaderFail,
			rpctypes.ErrTimeoutDueToConnectionLost, rpctypes.ErrTimeoutWaitAppliedIndex, rpctypes.ErrTooManyRequests,
		}, func(one error) bool { return errors.Is(known, one) })
	}
	// raft's ErrProposalDropped, which has no code of etcd's (server/etcdserver/api/v3rpc/util.go, togRPCError)
	return status.Convert(err).Message() == "raft proposal dropped"
}
