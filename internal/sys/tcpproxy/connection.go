package tcpproxy

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"
)

// connection is one client's connection through a Proxy.
type connection struct {
	proxy *Proxy
	gate  Gate
	end   context.CancelFunc // closes both sockets
	wg    sync.WaitGroup
}

// chunk is the data from one read, and the time at which to forward it.
type chunk struct {
	data []byte
	due  time.Time
}

// proxy connects a client to the server and copies data in both directions. If the server is unreachable, it resets the client's
// connection.
func (p *Proxy) proxy(client net.Conn) {
	ctx, end := context.WithCancel(p.ctx)
	c := &connection{proxy: p, gate: p.filter(ctx, client), end: end}
	defer c.wg.Wait()
	defer end()
	context.AfterFunc(ctx, func() { _ = client.Close() })

	// Reading from the start reveals a client that gives up while its handshake is blocked.
	sending, stoppedSending := context.WithCancel(ctx)
	defer stoppedSending()
	requests := make(chan chunk, maxQueuedChunks)
	c.wg.Go(func() { c.read(ctx, client, ToServer, requests, stoppedSending) })
	var server net.Conn
	err := c.gate(sending, Handshake)
	if err == nil {
		server, err = p.dial()
	}
	if err != nil {
		resetOnClose(client)
		return
	}
	context.AfterFunc(ctx, func() { _ = server.Close() })

	responses := make(chan chunk, maxQueuedChunks)
	c.wg.Go(func() { c.read(ctx, server, ToClient, responses, func() {}) })
	var writers sync.WaitGroup
	writers.Go(func() { c.write(ctx, server, ToServer, requests) })
	writers.Go(func() { c.write(ctx, client, ToClient, responses) })
	writers.Wait()
}

// read queues the data from src until EOF or an error, and then calls stopped and closes the queue. An error ends the connection.
func (c *connection) read(ctx context.Context, src net.Conn, d Direction, queue chan<- chunk, stopped func()) {
	defer close(queue)
	var err error
	for buffer := make([]byte, maxChunkBytes); err == nil; {
		var n int
		if n, err = src.Read(buffer); n > 0 {
			select {
			case queue <- chunk{data: slices.Clone(buffer[:n]), due: c.proxy.schedule()}:
			case <-ctx.Done():
				return
			}
		}
	}
	stopped()
	if !errors.Is(err, io.EOF) {
		_ = c.gate(ctx, d) // the connection ends in either case
		c.end()
	}
}

// write forwards the queued data to dst, and then closes that direction. If dst fails, it leaves it to dst's reader to end the connection.
func (c *connection) write(ctx context.Context, dst net.Conn, d Direction, queue <-chan chunk) {
	for {
		next, more := <-queue
		if wait := time.Until(next.due); wait > 0 {
			<-time.After(wait)
		}
		if more && d == ToServer && c.proxy.awaitRelease() != nil {
			return
		}
		if c.gate(ctx, d) != nil {
			resetOnClose(dst)
			c.end()
			return
		}
		if !more {
			_ = dst.(*net.TCPConn).CloseWrite()
			return
		}
		if _, err := dst.Write(next.data); err != nil {
			return
		}
	}
}

// resetOnClose makes Close send RST.
func resetOnClose(conn net.Conn) { _ = conn.(*net.TCPConn).SetLinger(0) }

// schedule returns the time at which to forward a chunk that has just arrived, and counts the chunk if it is delayed.
func (p *Proxy) schedule() time.Time {
	delay := p.delay.Load()
	if delay.Max == 0 {
		return time.Time{}
	}
	p.delayed.Add(1)
	return time.Now().Add(delay.Min + rand.N(max(delay.Max-delay.Min, 1)))
}
