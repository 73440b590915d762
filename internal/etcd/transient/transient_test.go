package transient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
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
		{err: status.Error(codes.Unavailable, `connection error: desc = "error reading server preface: EOF"`)},
		{err: status.Error(codes.Unavailable, "error reading from server: EOF")},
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

// The kernel accepts connections for a server that gets no CPU time, so the connection times out in a later step than the dial.
func TestIsRecognizesASlowHandshake(t *testing.T) {
	for name, creds := range map[string]credentials.TransportCredentials{"HTTP/2": insecure.NewCredentials(), "TLS": credentials.NewTLS(nil)} {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			silent, err := net.Listen("tcp", "127.0.0.1:0")
			g.Expect(err).NotTo(HaveOccurred())
			conn, err := grpc.NewClient(silent.Addr().String(), grpc.WithTransportCredentials(creds),
				grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: 200 * time.Millisecond}))
			g.Expect(err).NotTo(HaveOccurred())
			t.Cleanup(func() { g.Expect(errors.Join(conn.Close(), silent.Close())).To(Succeed()) })

			_, err = pb.NewMaintenanceClient(conn).Status(t.Context(), &pb.StatusRequest{})
			g.Expect(status.Code(err)).To(Equal(codes.Unavailable))
			g.Expect(Is(err)).To(BeTrue(), err.Error())
		})
	}
}

// lateKey identifies the request on a lateConn.
const lateKey = "late key"

// lateConn delivers the server's half of the handshake only after gRPC has closed the connection. It then hides the closure until gRPC has
// written the request, because gRPC would silently repeat a request that it has not written.
type lateConn struct {
	net.Conn
	closed, requested chan struct{}
	closeOnce         sync.Once
	hasRead           bool
}

func (c *lateConn) Read(p []byte) (int, error) {
	if c.hasRead {
		<-c.requested
		return c.Conn.Read(p)
	}
	c.hasRead = true
	n, err := c.Conn.Read(p)
	<-c.closed
	return n, err
}

func (c *lateConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(lateKey)) {
		close(c.requested)
	}
	_, _ = c.Conn.Write(p) // Read reports the failure
	return len(p), nil
}

func (c *lateConn) Close() error {
	defer c.closeOnce.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// If the handshake ends just as the time runs out, gRPC both closes the connection and uses it.
func TestIsRecognizesAHandshakeThatEndsAtTheDeadline(t *testing.T) {
	g := NewWithT(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	g.Expect(err).NotTo(HaveOccurred())
	server := grpc.NewServer()
	go func() { _ = server.Serve(listener) }() // returns on Stop
	t.Cleanup(server.Stop)
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return &lateConn{Conn: conn, closed: make(chan struct{}), requested: make(chan struct{})}, err
	}
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(dial), grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: 200 * time.Millisecond}))
	g.Expect(err).NotTo(HaveOccurred())
	t.Cleanup(func() { g.Expect(conn.Close()).To(Succeed()) })

	_, err = pb.NewKVClient(conn).Range(t.Context(), &pb.RangeRequest{Key: []byte(lateKey)}, grpc.WaitForReady(true))
	g.Expect(err).To(MatchError(ContainSubstring("error reading from server")))
	g.Expect(Is(err)).To(BeTrue(), err.Error())
}
