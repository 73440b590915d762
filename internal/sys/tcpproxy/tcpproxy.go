// Package tcpproxy forwards TCP connections to a server, with optional latency and filtering. It simulates a slow or partitioned
// network without privileges, and gives an application addresses that outlive the servers behind them.
package tcpproxy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// acceptRetryDelay keeps the accept loop from spinning while Accept fails.
	acceptRetryDelay = 10 * time.Millisecond
	// maxChunkBytes is the size of the read buffer.
	maxChunkBytes = 64 << 10
	// maxQueuedChunks and maxQueuedBytes limit what can wait in each direction of a connection before the proxy stops reading, which adds
	// to the latency. A busy member sends thousands of small messages per second.
	maxQueuedChunks = 16 << 10
	maxQueuedBytes  = 16 << 20
)

// Proxy is a TCP proxy in front of one server. It is safe for concurrent use.
type Proxy struct {
	listener net.Listener
	route    Route
	ctx      context.Context //nolint:containedctx // Close cancels it to close all connections
	cancel   context.CancelFunc
	wg       sync.WaitGroup
	delay    atomic.Pointer[delaySetting]
	delayed  atomic.Int64
}

// Delay is a latency range. Each chunk of data is delayed by a random duration between Min and Max, but chunks are never reordered.
type Delay struct {
	Min, Max time.Duration
	// ToClientOnly exempts the data that clients send.
	ToClientOnly bool
}

// delaySetting is a Delay that is or was in effect.
type delaySetting struct {
	Delay
	replaced chan struct{} // closed by the next SetDelay
}

// Direction is the direction of traffic on a connection.
type Direction int

// The directions. A handshake needs both of the others.
const (
	Handshake Direction = iota
	ToServer
	ToClient
)

// A Gate blocks until a connection's traffic, which includes its end, may pass in the given direction. If it returns an error, the proxy
// discards the waiting data and resets the connection. The context of a Handshake is done when the client has stopped sending.
type Gate func(ctx context.Context, d Direction) error

// A Filter returns the Gate for a new connection. The context is done when the connection has ended.
type Filter func(ctx context.Context, client net.Conn) Gate

// A Dial connects to the server of one connection. If it returns an error, the proxy resets the connection.
type Dial func() (net.Conn, error)

// A Route is like a Filter, and also chooses the connection's server.
type Route func(ctx context.Context, client net.Conn) (Gate, Dial)

// PassAll is a Filter that blocks nothing.
func PassAll(context.Context, net.Conn) Gate {
	return func(context.Context, Direction) error { return nil }
}

// Start forwards the listener's connections to the server address. Close closes the listener and the connections.
func Start(listener net.Listener, server string) *Proxy {
	return StartFiltered(listener, server, PassAll)
}

// StartFiltered is like Start, but forwards only what the filter admits.
func StartFiltered(listener net.Listener, server string, filter Filter) *Proxy {
	return StartRouted(listener, func(ctx context.Context, client net.Conn) (Gate, Dial) {
		return filter(ctx, client), func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", server) }
	})
}

// StartRouted is like StartFiltered, for connections that do not all have the same server.
func StartRouted(listener net.Listener, route Route) *Proxy {
	p := &Proxy{listener: listener, route: route}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.delay.Store(&delaySetting{replaced: make(chan struct{})})
	p.wg.Go(p.accept)
	return p
}

// SetDelay changes the delay for data that arrives from now on, releases the data that the previous delay holds, and resets the Delayed
// count. The zero Delay adds no latency.
func (p *Proxy) SetDelay(d Delay) {
	close(p.delay.Swap(&delaySetting{Delay: d, replaced: make(chan struct{})}).replaced)
	p.delayed.Store(0)
}

// Delayed returns the number of chunks that were delayed since the last call to SetDelay. A chunk is the result of one read.
func (p *Proxy) Delayed() int { return int(p.delayed.Load()) }

// StopListening frees the proxy's port. Open connections continue.
func (p *Proxy) StopListening() { stopListening(p.listener) }

// Close closes the listener and all connections.
func (p *Proxy) Close() error {
	p.cancel()
	err := p.listener.Close()
	p.wg.Wait()
	if err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close proxy: %w", err)
	}
	return nil
}

func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		switch {
		case err == nil:
			p.wg.Go(func() { p.proxy(client) })
		case errors.Is(err, net.ErrClosed):
			return
		default: // too many open files, for example
			<-time.After(acceptRetryDelay)
		}
	}
}
