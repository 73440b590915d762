package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc/connectivity"

	"github.com/etcd-drill/etcd-drill/harness"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// workersPerConnection is the number of workers that share a connection to a member. One connection for each worker costs a third of the
// throughput. With a single connection, its failure would end all calls in flight.
const workersPerConnection = 8

const (
	connectAgainAfter = 100 * time.Millisecond // since the last failure
	reachWithin       = 250 * time.Millisecond // for a connection to come up before the worker tries another member
)

// address caches the endpoint of a target for all of its connections, because every query loads the container engine.
type address struct {
	Target

	mu       sync.Mutex
	endpoint harness.Endpoint
	err      error
	asked    time.Time
}

// Endpoint returns the endpoint of the member, which may be outdated for up to connectAgainAfter.
func (a *address) Endpoint(ctx context.Context) (harness.Endpoint, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.asked) >= connectAgainAfter {
		a.endpoint, a.err = a.Target.Endpoint(ctx)
		a.asked = time.Now()
	}
	return a.endpoint, a.err
}

// connection is a connection to one member.
type connection struct {
	target Target
	access harness.Access

	mu     sync.Mutex
	url    string
	client *clientv3.Client
	up     bool // no call has failed since it came up
	err    error
	failed time.Time // when err was returned
}

// ready returns a client whose connection is up, or an error if the member cannot be reached now.
func (c *connection) ready(ctx context.Context, timeout time.Duration) (*clientv3.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.up || c.err != nil && time.Since(c.failed) < connectAgainAfter {
		return c.client, c.err
	}
	if c.err = c.connect(ctx, timeout); c.err != nil {
		c.failed = time.Now()
	}
	c.up = c.err == nil
	return c.client, c.err
}

// connect makes a client when it is first needed and when the member's address has changed. Calls that are still in flight at the old
// address are then cut off.
func (c *connection) connect(ctx context.Context, timeout time.Duration) error {
	asking, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	endpoint, err := c.target.Endpoint(asking)
	if err != nil {
		return fmt.Errorf("find address of %s: %w", c.target.Name(), err)
	}
	if c.client == nil || endpoint.Client != c.url {
		c.close()
		if c.client, err = harness.DialContext(ctx, endpoint.Client, c.access.To(c.target.Name())); err != nil {
			return fmt.Errorf("dial %s: %w", c.target.Name(), err)
		}
		c.url = endpoint.Client
	}
	if err := c.reach(ctx); err != nil {
		return fmt.Errorf("reach %s: %w", c.target.Name(), err)
	}
	return nil
}

// reach waits, not long, until the connection is up.
func (c *connection) reach(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reachWithin)
	defer cancel()
	conn := c.client.ActiveConnection()
	conn.Connect() // harness.Dial sets the backoff; do not call ResetConnectBackoff, which races with the balancer of gRPC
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

// suspect makes ready check the address and the connection again.
func (c *connection) suspect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.up = false
}

// close closes the client, if there is one.
func (c *connection) close() {
	if c.client != nil {
		_ = c.client.Close() // the only possible error is that it was already closed
	}
	c.client = nil
}
