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

// addRelay starts a proxy in front of the peer port. It listens on the same address, so that the member's certificate stays valid.
func (p *memberPorts) addRelay() error {
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", net.JoinHostPort(p.peer.Addr().String(), "0"))
	if err != nil {
		return err
	}
	p.relayAddr = listener.Addr()
	p.relay = tcpproxy.Start(listener, p.peer.String())
	return nil
}

// relay returns the proxy in front of the node's peer port.
func (n *node) relay() (*tcpproxy.Proxy, error) {
	_, peerAddr, _ := strings.Cut(harness.ListenURLs(n.spec.Args).Peer, "://")
	n.site.mu.Lock()
	defer n.site.mu.Unlock()
	for _, reserved := range n.site.ports {
		if reserved.relay != nil && reserved.peer.String() == peerAddr {
			return reserved.relay, nil
		}
	}
	return nil, harness.Unsupported("network latency is not enabled for this run")
}

// Delay implements harness.Delaying.
func (n *node) Delay(_ context.Context, minDelay, maxDelay time.Duration) error {
	relay, err := n.relay()
	if err == nil {
		relay.SetDelay(tcpproxy.Delay{Min: minDelay, Max: maxDelay})
	}
	return err
}

// Delayed implements harness.Delaying.
func (n *node) Delayed(context.Context) (int, error) {
	relay, err := n.relay()
	if err != nil {
		return 0, err
	}
	return relay.Delayed(), nil
}
