package transient

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Each error is tested as gRPC returns it, as the etcd client converts it, and wrapped.
func TestIs(t *testing.T) {
	for _, tc := range []struct {
		err  error
		want bool
	}{
		{err: rpctypes.ErrGRPCLeaderChanged, want: true},
		{err: rpctypes.ErrGRPCTimeoutWaitAppliedIndex, want: true},
		{err: status.Error(codes.Unknown, "raft proposal dropped"), want: true},
		{err: status.FromContextError(context.DeadlineExceeded).Err(), want: true},
		{err: status.Error(codes.DeadlineExceeded, "stream terminated by RST_STREAM with error code: CANCEL"), want: true},
		{err: context.DeadlineExceeded, want: true},
		{err: status.Error(codes.Unavailable, `connection error: desc = "transport: Error while dialing: dial tcp: i/o timeout"`), want: true},
		{err: context.Canceled},
		{err: rpctypes.ErrGRPCNoSpace},
		{err: status.Error(codes.Unavailable, "connection refused")},
	} {
		converted := rpctypes.Error(tc.err)
		for _, err := range []error{tc.err, converted, fmt.Errorf("put: %w", errors.Join(converted))} {
			if got := Is(err); got != tc.want {
				t.Errorf("Is(%q) = %t, want %t", err, got, tc.want)
			}
		}
	}
	if Is(nil) {
		t.Error("Is(nil) = true, want false")
	}
}
