package tcpproxy

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
)

// Mode is how a Port responds to a connection attempt.
type Mode int

// The modes. Where Mute has no effect, Ignore is like Accept.
const (
	Refuse Mode = iota
	Accept
	Ignore
)

// Port is a net.Listener on 127.0.0.1 that can refuse or ignore connection attempts without giving up its address. It is safe for
// concurrent use.
type Port struct {
	address net.Addr
	release func() error

	mu       sync.Mutex
	listener *net.TCPListener // nil while connections are refused
	replaced chan struct{}    // closed and replaced when the listener changes
	closed   bool
}

// Reserve returns a free Port, which refuses connections.
func Reserve(ctx context.Context) (*Port, error) {
	address, release, err := reserve(ctx)
	if err != nil {
		return nil, err
	}
	return &Port{address: address, release: release, replaced: make(chan struct{})}, nil
}

// SetMode returns when the mode is in effect. It does not affect the connections that Accept has returned.
func (p *Port) SetMode(ctx context.Context, mode Mode) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if mode == Refuse || p.closed {
		p.replace(nil)
		return nil
	}
	if p.listener == nil {
		config := net.ListenConfig{Control: shareReservation, KeepAlive: -1} // a muted connection must not send probes
		config.SetMultipathTCP(false)                                        // such a socket cannot be muted
		listener, err := config.Listen(ctx, "tcp", p.address.String())
		if err != nil {
			return err
		}
		p.replace(listener.(*net.TCPListener))
	}
	Mute(p.listener, mode == Ignore)
	return nil
}

// replace closes the current listener, if any. The caller must hold p.mu.
func (p *Port) replace(listener *net.TCPListener) {
	close(p.replaced) // first, so that Accept does not return the old listener's error
	p.replaced = make(chan struct{})
	if p.listener != nil {
		stopListening(p.listener)
	}
	p.listener = listener
}

// Accept implements net.Listener. It keeps waiting while connections are refused. A connection may have inherited the effect of Mute.
func (p *Port) Accept() (net.Conn, error) {
	for {
		p.mu.Lock()
		listener, replaced, closed := p.listener, p.replaced, p.closed
		p.mu.Unlock()
		if closed {
			return nil, net.ErrClosed
		}
		if listener == nil {
			<-replaced
			continue
		}
		conn, err := listener.Accept()
		select {
		case <-replaced:
			if err != nil {
				continue
			}
		default:
		}
		return conn, err
	}
}

// Addr implements net.Listener.
func (p *Port) Addr() net.Addr { return p.address }

// Close implements net.Listener, and frees the address.
func (p *Port) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return net.ErrClosed
	}
	p.closed = true
	p.replace(nil)
	return p.release()
}

// stopListening closes a listener, and frees its port at once.
func stopListening(listener net.Listener) {
	// Closing is not enough, because a child process that is being started has a copy of the descriptor.
	if socket, ok := listener.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			_ = control(raw, func(fd int) error { return syscall.Shutdown(fd, syscall.SHUT_RDWR) }) // only Linux supports this
		}
	}
	_ = listener.Close() // fails only if it is already closed
}

// control calls use with a socket's descriptor.
func control(socket syscall.RawConn, use func(fd int) error) error {
	var useErr error
	err := socket.Control(func(fd uintptr) { useErr = use(int(fd)) })
	return errors.Join(err, useErr)
}
