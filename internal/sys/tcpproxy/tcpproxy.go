// Package tcpproxy forwards TCP connections to a server, with optional latency. It simulates a slow network where the kernel cannot.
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

// Proxy is a TCP proxy in front of one server. It is safe for concurrent use.
type Proxy struct {
	listener net.Listener
	server   string
	ctx      context.Context //nolint:containedctx // Close cancels it to close all connections
	cancel   context.CancelFunc
	wg       sync.WaitGroup
	delay    atomic.Pointer[Delay]
	delayed  atomic.Int64
}

// Delay is a latency range. Each chunk of data is delayed by a random duration between Min and Max, but chunks are never reordered.
type Delay struct{ Min, Max time.Duration }

// Start forwards the listener's connections to the server address. Close closes the listener and the connections.
func Start(listener net.Listener, server string) *Proxy {
	r := &Proxy{listener: listener, server: server}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.delay.Store(&Delay{})
	r.wg.Go(r.accept)
	return r
}

// SetDelay changes the delay for data that arrives from now on, and resets the Delayed count. The zero Delay adds no latency.
func (r *Proxy) SetDelay(d Delay) {
	r.delay.Store(&d)
	r.delayed.Store(0)
}

// Delayed returns the number of chunks that were delayed since the last call to Set. A chunk is the result of one read.
func (r *Proxy) Delayed() int { return int(r.delayed.Load()) }

// Close closes the listener and all connections.
func (r *Proxy) Close() error {
	r.cancel()
	err := r.listener.Close()
	r.wg.Wait()
	if err != nil {
		return fmt.Errorf("close proxy: %w", err)
	}
	return nil
}

func (r *Proxy) accept() {
	for {
		client, err := r.listener.Accept()
		switch {
		case err == nil:
			r.wg.Go(func() { r.proxy(client) })
		case errors.Is(err, net.ErrClosed):
			return
		default: // too many open files, for example
			<-time.After(10 * time.Millisecond)
		}
	}
}

// proxy connects a client to the server and copies data in both directions. If the server is unreachable, it resets the client's
// connection.
func (r *Proxy) proxy(client net.Conn) {
	server, err := new(net.Dialer).DialContext(r.ctx, "tcp", r.server)
	if err != nil {
		_ = client.(*net.TCPConn).SetLinger(0) // makes Close send RST
		_ = client.Close()
		return
	}
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() {
		_ = client.Close()
		_ = server.Close()
	})
	var wg sync.WaitGroup
	wg.Go(func() { r.forward(client, server) })
	wg.Go(func() { r.forward(server, client) })
	wg.Wait()
}

// chunk is the data from one read, and the time at which to forward it.
type chunk struct {
	data []byte
	due  time.Time
}

// forward copies one direction of a connection until EOF or an error, and then closes that direction on the destination.
func (r *Proxy) forward(src, dst net.Conn) {
	chunks := make(chan chunk, 256)
	var writer sync.WaitGroup
	writer.Go(func() {
		for c := range chunks {
			<-time.After(time.Until(c.due))
			if _, err := dst.Write(c.data); err != nil {
				_ = src.Close() // stops the read loop
			}
		}
		_ = dst.(*net.TCPConn).CloseWrite()
	})
	for buffer := make([]byte, 64<<10); ; {
		n, err := src.Read(buffer)
		if n > 0 {
			chunks <- chunk{data: slices.Clone(buffer[:n]), due: r.schedule()}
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
func (r *Proxy) schedule() time.Time {
	delay := r.delay.Load()
	if delay.Max == 0 {
		return time.Time{}
	}
	r.delayed.Add(1)
	return time.Now().Add(delay.Min + rand.N(max(delay.Max-delay.Min, 1)))
}
