package process

import (
	"context"
	"net"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

var _ harness.Delaying = (*node)(nil)

// addRelay starts a relay in front of the peer port. It listens at another port of the same address, so that certificates fit.
func (s *seat) addRelay() error {
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", net.JoinHostPort(s.peer.Addr().String(), "0"))
	if err != nil {
		return err
	}
	s.front, s.relay = listener.Addr(), tcpproxy.Start(listener, s.peer.String())
	return nil
}

// relay returns the one in front of the node.
func (n *node) relay() (*tcpproxy.Relay, error) {
	_, listens, _ := strings.Cut(harness.ListenURLs(n.spec.Args).Peer, "://")
	n.site.mu.Lock()
	defer n.site.mu.Unlock()
	for _, taken := range n.site.seats {
		if taken.relay != nil && taken.peer.String() == listens {
			return taken.relay, nil
		}
	}
	return nil, harness.Unsupported("the run has no slow network")
}

// Delay implements harness.Delaying.
func (n *node) Delay(_ context.Context, least, most time.Duration) error {
	front, err := n.relay()
	if err == nil {
		front.Set(tcpproxy.Delay{Min: least, Max: most})
	}
	return err
}

// Delayed implements harness.Delaying.
func (n *node) Delayed(context.Context) (int, error) {
	front, err := n.relay()
	if err != nil {
		return 0, err
	}
	return front.Delayed(), nil
}
