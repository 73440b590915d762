// Package tcpproxy forwards TCP connections to a server, with optional latency. It simulates a slow network when the kernel's
// traffic control is not available, and keeps an application from a cluster that is being verified.
package tcpproxy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// acceptRetryDelay keeps the accept loop from spinning while Accept fails.
	acceptRetryDelay = 10 * time.Millisecond
	// maxChunkBytes is the size of the read buffer.
	maxChunkBytes = 64 << 10
	// maxQueuedChunks is the number of chunks that can wait in each direction of a connection before the proxy stops reading.
	maxQueuedChunks = 256
)

// Proxy is a TCP proxy in front of one server. It is safe for concurrent use.
type Proxy struct {
	listener net.Listener
	server   func(context.Context) (string, error)
	ctx      context.Context //nolint:containedctx // Close cancels it to close all connections
	cancel   context.CancelFunc
	wg       sync.WaitGroup
	delay    atomic.Pointer[Delay]
	delayed  atomic.Int64
	held     atomic.Pointer[chan struct{}] // closed by Release; nil unless the proxy holds its clients
}

// Delay is a latency range. Each chunk of data is delayed by a random duration between Min and Max, but chunks are never reordered.
type Delay struct{ Min, Max time.Duration }

// Start forwards the listener's connections to the server address. Close closes the listener and the connections.
func Start(listener net.Listener, server string) *Proxy {
	p := StartHeld(listener, func(context.Context) (string, error) { return server, nil })
	p.Release()
	return p
}

// StartHeld is like Start followed by Hold, and calls server for the address of each connection.
func StartHeld(listener net.Listener, server func(context.Context) (string, error)) *Proxy {
	p := &Proxy{listener: listener, server: server}
	p.Hold()
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.delay.Store(&Delay{})
	p.wg.Go(p.accept)
	return p
}

// Hold keeps new connections, and the data that clients send, from the server until Release. The server's data is still forwarded.
func (p *Proxy) Hold() { p.held.CompareAndSwap(nil, new(make(chan struct{}))) }

// Release ends a Hold.
func (p *Proxy) Release() {
	if held := p.held.Swap(nil); held != nil {
		close(*held)
	}
}

// awaitRelease blocks while the proxy holds its clients. It returns an error if the proxy is closed.
func (p *Proxy) awaitRelease() error {
	if held := p.held.Load(); held != nil {
		select {
		case <-*held:
		case <-p.ctx.Done():
		}
	}
	return p.ctx.Err()
}

// dial connects to the server once the proxy admits clients.
func (p *Proxy) dial() (net.Conn, error) {
	if err := p.awaitRelease(); err != nil {
		return nil, err
	}
	address, err := p.server(p.ctx)
	if err != nil {
		return nil, err
	}
	return new(net.Dialer).DialContext(p.ctx, "tcp", address)
}

// SetDelay changes the delay for data that arrives from now on, and resets the Delayed count. The zero Delay adds no latency.
func (p *Proxy) SetDelay(d Delay) {
	p.delay.Store(&d)
	p.delayed.Store(0)
}

// Delayed returns the number of chunks that were delayed since the last call to SetDelay. A chunk is the result of one read.
func (p *Proxy) Delayed() int { return int(p.delayed.Load()) }

// Close closes the listener and all connections.
func (p *Proxy) Close() error {
	p.cancel()
	err := p.listener.Close()
	p.wg.Wait()
	if err != nil {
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

// proxy connects a client to the server and copies data in both directions. If the server is unreachable, it resets the client's
// connection.
func (p *Proxy) proxy(client net.Conn) {
	server, err := p.dial()
	if err != nil {
		_ = client.(*net.TCPConn).SetLinger(0) // makes Close send RST
		_ = client.Close()
		return
	}
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() {
		_ = client.Close()
		_ = server.Close()
	})
	var wg sync.WaitGroup
	wg.Go(func() { p.forward(client, server, p.awaitRelease) })
	wg.Go(func() { p.forward(server, client, p.ctx.Err) })
	wg.Wait()
}

// chunk is the data from one read, and the time at which to forward it.
type chunk struct {
	data []byte
	due  time.Time
}

// forward copies one direction of a connection until EOF or an error, and then closes that direction on the destination. It calls
// admit before each write.
func (p *Proxy) forward(src, dst net.Conn, admit func() error) {
	chunks := make(chan chunk, maxQueuedChunks)
	var writer sync.WaitGroup
	writer.Go(func() {
		for c := range chunks {
			<-time.After(time.Until(c.due))
			err := admit()
			if err == nil {
				_, err = dst.Write(c.data)
			}
			if err != nil {
				_ = src.Close() // stops the read loop
			}
		}
		_ = dst.(*net.TCPConn).CloseWrite()
	})
	for buffer := make([]byte, maxChunkBytes); ; {
		n, err := src.Read(buffer)
		if n > 0 {
			chunks <- chunk{data: slices.Clone(buffer[:n]), due: p.schedule()}
		}
		if err != nil {
			if !errors.Is(err, io.EOF) {
				_ = dst.Close()
			}
			break
		}
	}
	close(chunks)
	writer.Wait()
}

// schedule returns the time at which to forward a chunk that has just arrived, and counts the chunk if it is delayed.
func (p *Proxy) schedule() time.Time {
	delay := p.delay.Load()
	if delay.Max == 0 {
		return time.Time{}
	}
	p.delayed.Add(1)
	return time.Now().Add(delay.Min + rand.N(max(delay.Max-delay.Min, 1)))
}
