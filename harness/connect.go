package harness

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	// connectTimeout is how long a server may take to respond to a new connection. A member that waits for quorum accepts connections
	// without serving them, and behind a load balancer, the next connection may reach a member that does.
	connectTimeout = time.Second
	// dialerTimeout is the additional time for Access.Dialer, which may need several round trips to set up a tunnel.
	dialerTimeout = 4 * time.Second
	// relayTimeout is gRPC's default. A relay reports its own failure, and replacing a slow one would only add to the load.
	relayTimeout = 20 * time.Second
)

// connectOptions returns the gRPC dial options that decide how connections are opened and reopened.
func (a Access) connectOptions() []grpc.DialOption {
	params := grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.5, Jitter: 0.2, MaxDelay: 250 * time.Millisecond},
		MinConnectTimeout: connectTimeout,
	}
	if a.relayer != nil && a.relayer.IsRelayed() {
		params.MinConnectTimeout = relayTimeout
	}
	if a.Dialer == nil {
		return []grpc.DialOption{grpc.WithConnectParams(params)}
	}
	params.MinConnectTimeout += dialerTimeout
	// gRPC uses no proxy with a dialer, and etcd's resolver passes the host name on unresolved (client/v3/internal/resolver).
	return []grpc.DialOption{grpc.WithConnectParams(params), grpc.WithContextDialer(a.dial)}
}

// dial opens a connection with a.Dialer, and closes it if the server sends nothing within connectTimeout.
func (a Access) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := a.Dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	watched := &watchedConn{Conn: conn}
	time.AfterFunc(connectTimeout, func() {
		if !watched.responded.Load() {
			_ = conn.Close() // gRPC reports the failed handshake
		}
	})
	return watched, nil
}

// watchedConn records whether the server has sent anything.
type watchedConn struct {
	net.Conn
	responded atomic.Bool
}

// Read implements net.Conn.
func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.responded.Store(true)
	}
	return n, err
}
