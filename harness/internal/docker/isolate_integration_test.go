//go:build integration

package docker

import (
	"testing"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Connections that were open before the isolation resume only if the node gets its address back.
func TestRejoinRestoresAddress(t *testing.T) {
	s, _ := openSite(t, Config{})
	// The nodes may still be starting when they are isolated. Docker then rewrites /etc/hosts in place (moby issue 17190), and etcd exits
	// if it cannot resolve its default listen address, localhost.
	args := []string{
		"--data-dir=/disk/data", "--listen-peer-urls=http://127.0.0.1:2380", "--listen-client-urls=http://127.0.0.1:2379",
		"--advertise-client-urls=http://127.0.0.1:2379",
	}
	nodes := []*node{startNode(t, s, "m1", args...), startNode(t, s, "m2", args...)}
	address := func(n *node) string {
		found, err := s.runtime.engine.ContainerInspect(t.Context(), n.container.GetContainerID(), client.ContainerInspectOptions{})
		check(t, err)
		if state := found.Container.State; !state.Running {
			t.Fatalf("%s exited with status %d%s", n.spec.Name, state.ExitCode, n.tail(t.Context(), found.Container.ID))
		}
		if addr := found.Container.NetworkSettings.Networks[s.network.name]; addr != nil {
			return addr.IPAddress.String()
		}
		return "none"
	}
	before := []string{address(nodes[0]), address(nodes[1])}
	for _, n := range nodes {
		check(t, n.Signal(t.Context(), harness.Isolate))
		if addr := address(n); addr != "none" {
			t.Errorf("an isolated node has the address %s, want none", addr)
		}
	}
	for i := range nodes {
		n := nodes[len(nodes)-1-i] // reversed, because the engine assigns the lowest free address
		check(t, n.Signal(t.Context(), harness.Rejoin))
	}
	for i, n := range nodes {
		if after := address(n); after != before[i] {
			t.Errorf("the address changed from %s to %s", before[i], after)
		}
	}
}

// The engine gives a stopped container's address to the next container that starts.
func TestNodeRestartsAfterIsolationAlthoughItsAddressIsTaken(t *testing.T) {
	for name, rejoins := range map[string]bool{"rejoined": true, "killed while isolated": false} {
		t.Run(name, func(t *testing.T) {
			s, _ := openSite(t, Config{})
			args := []string{
				"--data-dir=/disk/data", "--listen-peer-urls=http://127.0.0.1:2380", "--listen-client-urls=http://127.0.0.1:2379",
				"--advertise-client-urls=http://127.0.0.1:2379",
			}
			n := startNode(t, s, "m1", args...)
			check(t, n.Signal(t.Context(), harness.Isolate))
			if rejoins {
				check(t, n.Signal(t.Context(), harness.Rejoin))
			}
			check(t, n.Signal(t.Context(), harness.Kill))
			_, err := n.Wait(t.Context())
			check(t, err)
			startNode(t, s, "m2", args...)
			check(t, n.Start(t.Context()))
			_, err = n.Endpoint(t.Context())
			check(t, err)
		})
	}
}
