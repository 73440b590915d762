package docker

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
)

// location holds the addresses of a running node.
type location struct {
	harness.Endpoint
	address netip.Addr // on the site's network
}

// isolate disconnects the container from the site's network, which is its only one. Open connections are not reset, but stop carrying
// traffic.
func (n *node) isolate(ctx context.Context, id string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isolatedFrom != nil {
		return nil
	}
	engine := n.site.runtime.engine
	siteNet := n.site.network
	loc, err := n.locate(ctx, id, nil)
	if err != nil {
		return err
	}
	if _, err := engine.NetworkDisconnect(ctx, siteNet.id, client.NetworkDisconnectOptions{Container: id}); err != nil {
		return fmt.Errorf("disconnect container from network %s: %w", siteNet.name, err)
	}
	n.isolatedFrom = &loc
	n.fixedAddress = false
	return nil
}

// reconnect reattaches an isolated container to the network. It requests the previous IP address, so that open connections resume; with a
// different address, etcd would keep the dead connections for a minute. If that address has been reassigned, the container gets a new one.
// The caller must hold n.mu.
func (n *node) reconnect(ctx context.Context, id string) error {
	if n.isolatedFrom == nil {
		return nil
	}
	engine := n.site.runtime.engine
	siteNet := n.site.network
	settings := siteNet.settings(n.spec.Hostname)
	settings.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: n.isolatedFrom.address}
	_, err := engine.NetworkConnect(ctx, siteNet.id, client.NetworkConnectOptions{Container: id, EndpointConfig: settings})
	if err != nil && ctx.Err() == nil {
		settings.IPAMConfig = nil
		_, err = engine.NetworkConnect(ctx, siteNet.id, client.NetworkConnectOptions{Container: id, EndpointConfig: settings})
	}
	if err != nil {
		return fmt.Errorf("reconnect container to network %s: %w", siteNet.name, err)
	}
	n.isolatedFrom = nil
	n.fixedAddress = settings.IPAMConfig != nil
	return nil
}

// attachForStart attaches a container that was isolated to the network, with an address of the engine's choice. The engine remembers the
// address that reconnect has requested, but also gives it to other containers while this one is stopped. The caller must hold n.mu.
func (n *node) attachForStart(ctx context.Context, id string) error {
	engine := n.site.runtime.engine
	siteNet := n.site.network
	if n.fixedAddress {
		if _, err := engine.NetworkDisconnect(ctx, siteNet.id, client.NetworkDisconnectOptions{Container: id}); err != nil {
			return fmt.Errorf("disconnect container from network %s: %w", siteNet.name, err)
		}
		n.fixedAddress = false
		n.isolatedFrom = &location{}
	}
	if n.isolatedFrom == nil {
		return nil
	}
	options := client.NetworkConnectOptions{Container: id, EndpointConfig: siteNet.settings(n.spec.Hostname)}
	if _, err := engine.NetworkConnect(ctx, siteNet.id, options); err != nil {
		return fmt.Errorf("reconnect container to network %s: %w", siteNet.name, err)
	}
	n.isolatedFrom = nil
	return nil
}
