package docker

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
)

// seat is where a running node is.
type seat struct {
	harness.Endpoint
	address netip.Addr // in the site's network
}

// isolate takes the container off the site's network, which is its only one. Open connections are not reset: they
// get no answer any more.
func (n *node) isolate(ctx context.Context, id string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.left != nil {
		return nil
	}
	engine, link := n.site.runtime.engine, n.site.link
	at, err := n.locate(ctx, id, nil)
	if err != nil {
		return err
	}
	if _, err := engine.NetworkDisconnect(ctx, link.id, client.NetworkDisconnectOptions{Container: id}); err != nil {
		return fmt.Errorf("take it off network %s: %w", link.name, err)
	}
	n.left = &at
	return nil
}

// reconnect brings the container back under its name if it was isolated, at the address that it had: connections that were open go on
// there, as they do when a cable is plugged in again, and at another one etcd would hold on to them for a minute. If somebody else has
// that address by now, it gets another one. The lock is held.
func (n *node) reconnect(ctx context.Context, id string) error {
	if n.left == nil {
		return nil
	}
	engine, link := n.site.runtime.engine, n.site.link
	back := link.settings(n.spec.Hostname)
	back.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: n.left.address}
	_, err := engine.NetworkConnect(ctx, link.id, client.NetworkConnectOptions{Container: id, EndpointConfig: back})
	if err != nil && ctx.Err() == nil {
		back.IPAMConfig = nil
		_, err = engine.NetworkConnect(ctx, link.id, client.NetworkConnectOptions{Container: id, EndpointConfig: back})
	}
	if err != nil {
		return fmt.Errorf("bring it back to network %s: %w", link.name, err)
	}
	n.left = nil
	return nil
}
