package harness

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// DialOption configures the client that Member.Dial returns.
type DialOption func(*Access)

// Patient is a DialOption that retries requests during a leader election or while the member is lagging; see Access.Patience. Both happen
// in healthy clusters, for example on a busy machine or a slow disk.
func Patient(a *Access) { a.Patience = retryTimeout }

// retryTimeout is longer than several failed elections, which etcd repeats every one or two seconds, and longer than a slow disk needs to
// delete the keys of many leases that expire at once.
const retryTimeout = 2 * time.Minute

// retryUnary is a grpc.UnaryClientInterceptor that retries transient errors. When Patience runs out, it returns etcd's last error
// unchanged.
func (a Access) retryUnary(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	var lastErr error
	waitErr := await.Until(ctx, await.Condition{Name: "a response", Timeout: a.Patience}, func(ctx context.Context) error {
		err := invoke(ctx, method, req, reply, conn, opts...)
		code := status.Code(err)
		interrupted := code == codes.DeadlineExceeded || code == codes.Canceled
		if interrupted && lastErr != nil {
			return lastErr // the previous attempt's error, such as "no leader", explains why the time ran out
		}
		lastErr = err
		if transient.Is(err) {
			return err
		}
		return nil // stop retrying; a permanent error is returned through lastErr
	})
	if lastErr == nil {
		return waitErr // nil on success, or the error of a context that was already done
	}
	return lastErr
}
