package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/etcd-drill/etcd-drill/harness"
)

// workersPerConnection is the number of workers that share a connection to a member. It is a compromise: a connection per worker would
// reduce the throughput by a third, whereas the failure of a connection that all workers share would abort all in-flight requests.
const workersPerConnection = 8

const (
	// reconnectInterval is the minimum time between a failed connection attempt and the next attempt.
	reconnectInterval = 100 * time.Millisecond
	// connectTimeout is how long to wait for a connection to become ready before trying a different member.
	connectTimeout = 250 * time.Millisecond
)

// connection is a lazily opened connection to one member. It follows the member if its address changes.
type connection struct {
	target *member
	access harness.Access

	mu       sync.Mutex
	url      string
	client   *clientv3.Client
	healthy  bool  // no request has failed since the connection became ready
	err      error // result of the last connection attempt
	failedAt time.Time
}

// readyClient returns a connected client, or an error if the member is currently unreachable. The timeout applies to the endpoint lookup.
func (c *connection) readyClient(ctx context.Context, timeout time.Duration) (*clientv3.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	failedRecently := c.err != nil && time.Since(c.failedAt) < reconnectInterval
	if c.healthy || failedRecently {
		return c.client, c.err
	}
	c.err = c.connect(ctx, timeout)
	c.healthy = c.err == nil
	if c.err != nil {
		c.failedAt = time.Now()
	}
	return c.client, c.err
}

// connect creates a client on first use and whenever the member's address has changed. Replacing the client cancels any requests that are
// still in flight to the old address.
func (c *connection) connect(ctx context.Context, timeout time.Duration) error {
	lookupCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	endpoint, err := c.target.Endpoint(lookupCtx)
	if err != nil {
		return fmt.Errorf("look up address of %s: %w", c.target.Name(), err)
	}
	if c.client == nil || endpoint.Client != c.url {
		c.close()
		if c.client, err = harness.DialContext(ctx, endpoint.Client, c.access.To(c.target.Name())); err != nil {
			return fmt.Errorf("dial %s: %w", c.target.Name(), err)
		}
		c.url = endpoint.Client
	}
	if err := waitForReady(ctx, c.client, connectTimeout); err != nil {
		return fmt.Errorf("connect to %s: %w", c.target.Name(), err)
	}
	return nil
}

// waitForReady waits until the client's gRPC connection is ready.
func waitForReady(ctx context.Context, client *clientv3.Client, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn := client.ActiveConnection()
	conn.Connect() // harness.Dial sets the backoff; do not call ResetConnectBackoff, which races with gRPC's balancer
	for {
		state := conn.GetState()
		switch state {
		case connectivity.Ready:
			return nil
		case connectivity.Shutdown:
			return errors.New("the connection is closed")
		}
		if !conn.WaitForStateChange(ctx, state) {
			return fmt.Errorf("the connection is in state %s: %w", state, ctx.Err())
		}
	}
}

// invalidate makes the next call to readyClient check the address and the connection again.
func (c *connection) invalidate() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.healthy = false
}

// close closes the client, if there is one.
func (c *connection) close() {
	if c.client != nil {
		_ = c.client.Close() // fails only if the client is already closed
	}
	c.client = nil
}
