package process

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

// probeInterval is how long a probe waits for a response before it checks how far its request has come.
const probeInterval = 250 * time.Millisecond

// probe is a connection that this process opens on a host's behalf. It passes through the same proxy and rules as the host's own.
type probe struct {
	from      *host
	blocked   atomic.Bool
	connected atomic.Bool // etcd's own port has accepted the connection
}

// note records that a transmission of the probe has arrived at its gate.
func (p *probe) note(d tcpproxy.Direction, isBlocked bool) {
	p.blocked.Store(isBlocked)
	if d != tcpproxy.Handshake && !isBlocked {
		p.connected.Store(true)
	}
}

// Reaches implements harness.Filtering. It sends a request to each of the other nodes.
func (n *node) Reaches(ctx context.Context, others []harness.Node) ([]bool, error) {
	h, err := n.filteredHost()
	if err != nil {
		return nil, err
	}
	addresses, err := n.site.peerAddresses(others)
	if err != nil {
		return nil, err
	}
	reached := make([]bool, len(addresses))
	var group errgroup.Group
	for i, address := range addresses {
		group.Go(func() (err error) {
			reached[i], err = h.reaches(ctx, address)
			return err
		})
	}
	return reached, group.Wait()
}

// reaches reports whether a request from the host arrives at the etcd with the given peer address. Any response counts, including the
// rejection by a TLS port. A paused etcd does not respond, so silence means "no" only if the request is stuck in the proxy.
func (h *host) reaches(ctx context.Context, address string) (bool, error) {
	p := &probe{from: h}
	var inode uint64
	defer func() { h.network.setProbe(inode, nil) }()
	dialer := net.Dialer{Control: func(_, _ string, socket syscall.RawConn) (err error) {
		if inode, err = inodeOf(socket); err == nil {
			h.network.setProbe(inode, p)
		}
		return err
	}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer conn.Close()                                           //nolint:errcheck // the result is known by then
	_, _ = io.WriteString(conn, "GET /version HTTP/1.0\r\n\r\n") // if this fails, so does the read
	for ctx.Err() == nil {
		if err := conn.SetReadDeadline(time.Now().Add(probeInterval)); err != nil {
			return false, err
		}
		n, err := conn.Read(make([]byte, 1))
		switch {
		case n > 0:
			return true, nil
		case p.blocked.Load():
			return false, nil
		case p.connected.Load() || !errors.Is(err, os.ErrDeadlineExceeded):
			return p.connected.Load(), nil
		}
	}
	return false, context.Cause(ctx)
}

// setProbe registers the probe that uses a socket, or removes it if p is nil.
func (w *network) setProbe(inode uint64, p *probe) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if p == nil {
		delete(w.probes, inode)
	} else {
		w.probes[inode] = p
	}
}

func inodeOf(socket syscall.RawConn) (uint64, error) {
	var stat syscall.Stat_t
	var statErr error
	err := socket.Control(func(fd uintptr) { statErr = syscall.Fstat(int(fd), &stat) })
	return stat.Ino, errors.Join(err, statErr)
}
