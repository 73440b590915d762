package application

import (
	"context"
	"errors"
	"net"
	"net/url"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

// connection is a client's connection through a Relay. Like a direct one, it belongs to the process that was running when it was opened.
type connection struct {
	relay       *Relay
	entrance    *entrance
	process     *process
	client      *net.TCPConn
	stopDialing context.CancelFunc
}

// route is the tcpproxy.Route of an entrance.
func (r *Relay) route(ctx context.Context, e *entrance, client net.Conn) (tcpproxy.Gate, tcpproxy.Dial) {
	r.mu.Lock()
	defer r.mu.Unlock()
	dialing, stopDialing := context.WithCancel(ctx)
	c := &connection{relay: r, entrance: e, process: r.processOf(e), client: client.(*net.TCPConn), stopDialing: stopDialing}
	c.update()
	e.connections[c] = struct{}{}
	context.AfterFunc(ctx, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(e.connections, c)
	})
	return c.gate, func() (net.Conn, error) { return c.dial(dialing) }
}

// isCut reports whether nothing may pass in either direction. The caller must hold relay.mu.
func (c *connection) isCut() bool { return c.entrance.disconnected || c.process.Unreachable() }

// update applies the state of the connection's process. The caller must hold relay.mu.
func (c *connection) update() {
	tcpproxy.Mute(c.client, c.process.Unreachable())
	if c.isCut() {
		return
	}
	if !c.process.Listens() {
		c.stopDialing() // resets the connection unless it has reached the process
	}
	if c.process.Vanished() {
		tcpproxy.Reset(c.client)
	}
}

// gate is the connection's tcpproxy.Gate. It leaves the handshake to dial, so that a request survives a client that has finished sending.
func (c *connection) gate(ctx context.Context, d tcpproxy.Direction) error {
	for r := c.relay; d != tcpproxy.Handshake; {
		r.mu.Lock()
		isBlocked := c.isCut() || r.held && d == tcpproxy.ToServer
		changed := r.changed
		r.mu.Unlock()
		if !isBlocked {
			break
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// dial connects to the process once requests may pass.
func (c *connection) dial(ctx context.Context) (server net.Conn, err error) {
	if err := errors.Join(c.gate(ctx, tcpproxy.ToServer), ctx.Err()); err != nil {
		return nil, err
	}
	address, err := c.process.address(ctx)
	if err != nil {
		return nil, err
	}
	err = await.Until(ctx, await.Condition{Name: "the member's port", Interval: 10 * time.Millisecond}, func(ctx context.Context) (err error) {
		server, err = new(net.Dialer).DialContext(ctx, "tcp", address)
		mayBeStarting := errors.Is(err, syscall.ECONNREFUSED) && c.process.member != nil
		if err != nil && !mayBeStarting {
			return await.Permanent(err)
		}
		return err
	})
	return server, err
}

// address returns the current address of the process's client port.
func (p *process) address(ctx context.Context) (string, error) {
	clientURL := p.pinnedURL
	if p.member != nil {
		endpoint, err := p.member.Endpoint(ctx)
		if err != nil {
			return "", err
		}
		clientURL = endpoint.Client
	}
	parsed, err := url.Parse(clientURL)
	if err != nil {
		return "", err
	}
	return parsed.Host, nil
}
