// Package tcpproxy passes TCP connections on to a server, and can hold up what comes through. It makes a network slow where the kernel cannot.
package tcpproxy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Relay is a listener in front of one server. It is safe for concurrent use.
type Relay struct {
	listener net.Listener
	server   string
	ctx      context.Context //nolint:containedctx // it ends what Close must end
	end      context.CancelFunc
	work     sync.WaitGroup
	late     atomic.Pointer[Delay]
	delayed  atomic.Int64
}

// Delay is by how much everything is late, at random between two bounds. Nothing overtakes what was sent before.
type Delay struct{ Min, Max time.Duration }

// Start passes the connections of the listener on to the server, and closes both with the relay.
func Start(listener net.Listener, server string) *Relay {
	r := &Relay{listener: listener, server: server}
	r.ctx, r.end = context.WithCancel(context.Background())
	r.late.Store(&Delay{})
	r.work.Go(r.accept)
	return r
}

// Set delays what comes from now on, and counts it anew. The zero Delay delays nothing.
func (r *Relay) Set(d Delay) {
	r.late.Store(&d)
	r.delayed.Store(0)
}

// Delayed counts what was delayed: parts of a stream, as they came.
func (r *Relay) Delayed() int { return int(r.delayed.Load()) }

// Close ends all connections.
func (r *Relay) Close() error {
	r.end()
	err := r.listener.Close()
	r.work.Wait()
	if err != nil {
		return fmt.Errorf("close relay: %w", err)
	}
	return nil
}

func (r *Relay) accept() {
	for {
		from, err := r.listener.Accept()
		switch {
		case err == nil:
			r.work.Go(func() { r.connect(from) })
		case errors.Is(err, net.ErrClosed):
			return
		default: // too many open files, for example
			<-time.After(10 * time.Millisecond)
		}
	}
}

// connect refuses the connection if the server does.
func (r *Relay) connect(from net.Conn) {
	to, err := new(net.Dialer).DialContext(r.ctx, "tcp", r.server)
	if err != nil {
		_ = from.(*net.TCPConn).SetLinger(0) // a reset
		_ = from.Close()
		return
	}
	open, end := context.WithCancel(r.ctx)
	defer end()
	context.AfterFunc(open, func() { _, _ = from.Close(), to.Close() })
	var both sync.WaitGroup
	both.Go(func() { r.pass(from, to) })
	both.Go(func() { r.pass(to, from) })
	both.Wait()
}

// part is what was read at once, and when it is due.
type part struct {
	bytes []byte
	due   time.Time
}

// pass copies one direction until it ends, and then ends it on the other side, too.
func (r *Relay) pass(from, to net.Conn) {
	parts := make(chan part, 256)
	var writing sync.WaitGroup
	writing.Go(func() {
		for p := range parts {
			<-time.After(time.Until(p.due))
			if _, err := to.Write(p.bytes); err != nil {
				_ = from.Close() // which ends the reader
			}
		}
		_ = to.(*net.TCPConn).CloseWrite()
	})
	for buffer := make([]byte, 64<<10); ; {
		n, err := from.Read(buffer)
		if n > 0 {
			parts <- part{append([]byte(nil), buffer[:n]...), r.due()}
		}
		if err != nil {
			if !errors.Is(err, io.EOF) {
				_ = to.Close()
			}
			break
		}
	}
	close(parts)
	writing.Wait()
}

// due is when something that comes now may go on.
func (r *Relay) due() time.Time {
	late := r.late.Load()
	if late.Max == 0 {
		return time.Time{}
	}
	r.delayed.Add(1)
	return time.Now().Add(late.Min + rand.N(max(late.Max-late.Min, 1)))
}
