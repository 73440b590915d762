// Package transient recognizes the errors that a healthy etcd cluster returns during a leader election or while a disk is slow.
package transient

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Is reports whether err, or an error that it wraps, means that the cluster had no leader, the leader changed, the member was lagging, or
// the request or the connection timed out. The request may still have been applied.
func Is(err error) bool {
	var etcdErr rpctypes.EtcdError
	var statusErr interface{ GRPCStatus() *status.Status }
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return true
	case errors.As(err, &etcdErr):
		return slices.Contains(messages(), etcdErr.Error())
	case errors.As(err, &statusErr):
		// If the server notices the deadline first, it resets the stream, and only the code shows that the request timed out (gRPC's
		// internal/transport/http2_client.go, handleRSTStream).
		s := statusErr.GRPCStatus()
		return s.Code() == codes.DeadlineExceeded || isConnectTimeout(s) || slices.Contains(messages(), s.Message())
	}
	return false
}

// isConnectTimeout reports whether gRPC gave up connecting, which on a busy machine happens even on loopback. gRPC keeps only the text of
// the error, which depends on whether the time ran out in the dial, the TLS handshake or the HTTP/2 handshake. In the last case, gRPC
// closes its own end of the connection (internal/transport/http2_client.go, NewHTTP2Client). If the handshake ends at that moment, gRPC
// uses the closed connection, and the request fails with a read error instead of a connection error.
func isConnectTimeout(s *status.Status) bool {
	mentions := func(cause error) bool { return strings.Contains(s.Message(), cause.Error()) }
	isLate := strings.HasPrefix(s.Message(), "connection error") && (mentions(os.ErrDeadlineExceeded) || mentions(context.DeadlineExceeded))
	return s.Code() == codes.Unavailable && (isLate || mentions(net.ErrClosed))
}

// messages lists the transient errors by their text, because several have no gRPC code of their own, and rpctypes.Error does not recognize
// ErrTimeoutWaitAppliedIndex.
func messages() []string {
	// etcd passes on these two errors from Raft (server/etcdserver/v3_server.go, processInternalRaftRequestOnce). Without a leader, a
	// proposal blocks until the server's own deadline.
	list := []string{"raft proposal dropped", context.DeadlineExceeded.Error()}
	for _, err := range []error{
		rpctypes.ErrNoLeader, rpctypes.ErrNotLeader, rpctypes.ErrLeaderChanged, rpctypes.ErrTimeout, rpctypes.ErrTimeoutDueToLeaderFail,
		rpctypes.ErrTimeoutDueToConnectionLost, rpctypes.ErrTimeoutWaitAppliedIndex, rpctypes.ErrTooManyRequests,
	} {
		list = append(list, rpctypes.ErrorDesc(err))
	}
	return list
}
