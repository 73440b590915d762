package load

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestClassify(t *testing.T) {
	for _, row := range []struct {
		err  error
		want ledger.Outcome
	}{
		{rpctypes.ErrEmptyKey, ledger.Refused},
		{rpctypes.ErrValueProvided, ledger.Refused},
		{rpctypes.ErrLeaseProvided, ledger.Refused},
		{rpctypes.ErrTooManyOps, ledger.Refused},
		{rpctypes.ErrDuplicateKey, ledger.Refused},
		{rpctypes.ErrKeyNotFound, ledger.Refused},
		{rpctypes.ErrRequestTooLarge, ledger.Refused},
		{rpctypes.ErrTooManyRequests, ledger.Refused},
		{rpctypes.ErrLeaseNotFound, ledger.Refused},
		{rpctypes.ErrLeaseExist, ledger.Refused},
		{rpctypes.ErrLeaseTTLTooLarge, ledger.Refused},
		{rpctypes.ErrNotCapable, ledger.Refused},
		{rpctypes.ErrGRPCNotSupportedForLearner, ledger.Refused},
		{rpctypes.ErrInvalidAuthToken, ledger.Refused},
		{rpctypes.ErrUserEmpty, ledger.Refused},
		{rpctypes.ErrAuthOldRevision, ledger.Refused},
		{rpctypes.ErrPermissionDenied, ledger.Refused},
		{rpctypes.ErrGRPCLeaseNotFound, ledger.Refused}, // as returned by a direct gRPC call, which the client does not translate
		{fmt.Errorf("wrapped: %w", rpctypes.ErrLeaseNotFound), ledger.Refused},
		// The server sends this error with code Unknown, so only its text identifies it.
		{status.Error(codes.Unknown, rpctypes.ErrTooManyRequests.Error()), ledger.Refused},

		{rpctypes.ErrNoSpace, ledger.Unknown},
		{rpctypes.ErrCorrupt, ledger.Unknown},
		{rpctypes.ErrNoLeader, ledger.Unknown},
		{rpctypes.ErrNotLeader, ledger.Unknown},
		{rpctypes.ErrLeaderChanged, ledger.Unknown},
		{rpctypes.ErrStopped, ledger.Unknown},
		{rpctypes.ErrTimeout, ledger.Unknown},
		{rpctypes.ErrTimeoutDueToLeaderFail, ledger.Unknown},
		{rpctypes.ErrTimeoutDueToConnectionLost, ledger.Unknown},
		{rpctypes.ErrTimeoutWaitAppliedIndex, ledger.Unknown},
		{rpctypes.ErrUnhealthy, ledger.Unknown},
		{rpctypes.ErrGRPCCanceled, ledger.Unknown},
		{rpctypes.ErrGRPCDeadlineExceeded, ledger.Unknown},
		{context.Canceled, ledger.Unknown},
		{context.DeadlineExceeded, ledger.Unknown},
		{status.Error(codes.Unavailable, "connection refused"), ledger.Unknown},
		{status.Error(codes.Unavailable, "error reading from server: EOF"), ledger.Unknown},
		{status.Error(codes.ResourceExhausted, "received message larger than max"), ledger.Unknown},
		{status.Error(codes.Unknown, "raft proposal dropped"), ledger.Refused},
		{errors.New("something else"), ledger.Unknown},
	} {
		if got := classify(row.err); got != row.want {
			t.Errorf("classify(%v) = %s, want %s", row.err, got, row.want)
		}
	}
}
