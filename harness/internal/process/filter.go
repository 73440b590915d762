package process

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

// rules are a host's part in a partition. Blocked data waits in the proxy, as it would in the sender's kernel if packets were dropped.
type rules struct {
	from, to []string // addresses of the members whose traffic to or from this host is blocked
	isolated bool
	exited   bool
	dropped  int // number of transmissions that from and to have blocked
}

// errHostExited resets a connection that a process has left behind.
var errHostExited = errors.New("the process has exited")

// update changes the host's rules, and has the blocked connections check them again.
func (h *host) update(change func(*rules)) {
	w := h.network
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&h.rules)
	close(w.changed)
	w.changed = make(chan struct{})
}

// link is a connection to one of a host's ports.
type link struct {
	server *host
	// clients returns the members that may have opened the connection, which are none if it comes from outside the cluster.
	clients func() []*host
	probe   *probe // nil unless the connection is a probe
}

func exactly(hosts ...*host) func() []*host { return func() []*host { return hosts } }

// filterClients is the tcpproxy.Filter of the host's client port. Members do not connect to that port.
func (h *host) filterClients(ctx context.Context, conn net.Conn) tcpproxy.Gate {
	h.network.track(ctx, &proxiedConnection{conn: conn, server: h})
	return link{server: h, clients: exactly()}.await
}

// filterPeers is the tcpproxy.Filter of the host's peer port.
func (h *host) filterPeers(ctx context.Context, conn net.Conn) tcpproxy.Gate {
	w := h.network
	sender, err := w.identify(conn)
	w.track(ctx, &proxiedConnection{conn: conn, server: h, client: sender.host})
	l := link{server: h, clients: exactly(), probe: sender.probe}
	switch {
	case errors.Is(err, errStranger): // it could be any member, so every rule applies
		l.clients = func() []*host { return slices.Collect(maps.Values(w.running())) }
		w.countStrangers(1)
		context.AfterFunc(ctx, func() { w.countStrangers(-1) })
	case err != nil: // the sender may be a member that was cut off; if it is still running, it connects again
		return func(context.Context, tcpproxy.Direction) error { return err }
	case sender.host != nil:
		l.clients = exactly(sender.host)
		return l.awaitAsPeer
	}
	return l.await
}

// peerDialTimeout is how long etcd tries to connect to a peer by default (server/config/config.go, PeerDialTimeout).
const peerDialTimeout = 2 * time.Second

// awaitAsPeer is like await, but gives up on a handshake when etcd would. etcd's own timeout does not apply, because the kernel has
// accepted the connection. Without this limit, a partitioned member would wait up to 10 seconds per peer before it could shut down.
func (l link) awaitAsPeer(ctx context.Context, d tcpproxy.Direction) error {
	if d != tcpproxy.Handshake {
		return l.await(ctx, d)
	}
	ctx, cancel := context.WithTimeout(ctx, peerDialTimeout)
	defer cancel()
	return l.await(ctx, d)
}

func (w *network) countStrangers(change int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.strangers += change
}

// await is the link's tcpproxy.Gate. Data that a host's rules have blocked is never delivered after that host has exited.
func (l link) await(ctx context.Context, d tcpproxy.Direction) error {
	w := l.server.network
	for isNew := true; ; isNew = false {
		clients := l.clients()
		w.mu.Lock()
		blockers := l.blockers(clients, d, isNew)
		isBlocked := slices.ContainsFunc(blockers, func(h *host) bool { return !h.exited })
		isOrphaned := len(blockers) > 0 || d == tcpproxy.Handshake && l.server.exited
		changed := w.changed
		w.mu.Unlock()
		if l.probe != nil {
			l.probe.note(d, isBlocked)
		}
		if !isBlocked && isOrphaned {
			return errHostExited
		}
		if !isBlocked {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// blockers returns the hosts whose rules block a transmission, and counts it if it is new. The caller must hold network.mu.
func (l link) blockers(clients []*host, d tcpproxy.Direction, isNew bool) (blockers []*host) {
	check := func(h *host, cut []string, other *host) {
		isCut := slices.Contains(cut, other.address)
		if isCut && isNew {
			h.dropped++
		}
		if isCut || h.isolated {
			blockers = append(blockers, h)
		}
	}
	if len(clients) == 0 && l.server.isolated {
		return []*host{l.server}
	}
	for _, client := range clients {
		if d != tcpproxy.ToClient {
			check(client, client.to, l.server)
			check(l.server, l.server.from, client)
		}
		if d != tcpproxy.ToServer {
			check(l.server, l.server.to, client)
			check(client, client.from, l.server)
		}
	}
	return blockers
}
