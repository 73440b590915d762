package process

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

func TestMemberPortsAreDistinctAndReserved(t *testing.T) {
	first := mustReserve(t)
	second := mustReserve(t)
	addresses := map[string]bool{}
	for _, address := range []netip.AddrPort{first.client, first.peer, second.client, second.peer} {
		if !address.Addr().IsLoopback() || address.Port() == 0 {
			t.Errorf("got %s, want a port on a loopback address", address)
		}
		addresses[address.String()] = true
	}
	if len(addresses) != 4 {
		t.Errorf("got %v, want four distinct ports", addresses)
	}
	if runtime.GOOS != "linux" {
		t.Skip("ports can be reserved only on Linux")
	}
	if first.client.Addr() == second.client.Addr() {
		t.Errorf("both members have the address %s", first.client.Addr())
	}
	if conn, err := net.Dial("tcp", first.client.String()); err == nil {
		t.Errorf("a reserved port accepted a connection (close: %v)", conn.Close())
	}
	// A member can listen on the reserved port repeatedly.
	for range 2 {
		listener, err := net.Listen("tcp", first.client.String())
		check(t, err)
		check(t, listener.Close())
	}
}

func mustReserve(t *testing.T) memberPorts {
	t.Helper()
	ports, err := reserveMemberPorts(t.Context())
	check(t, err)
	t.Cleanup(func() { check(t, ports.release()) })
	return ports
}

func TestRequireFreeReportsFlagAndAddress(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close() //nolint:errcheck // test cleanup
	at := listener.Addr().String()
	err = requireFree(t.Context(), harness.Endpoint{Client: "nonsense", Peer: "https://" + at})
	if err == nil || !strings.Contains(err.Error(), "--listen-peer-urls") || !strings.Contains(err.Error(), at) {
		t.Errorf("got %v, want an error with the flag and the address", err)
	}
	check(t, listener.Close())
	check(t, requireFree(t.Context(), harness.Endpoint{Client: "nonsense", Peer: "https://" + at}))
}

func TestUnusableAddressIsDetected(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close() //nolint:errcheck // test cleanup
	at, err := netip.ParseAddrPort(listener.Addr().String())
	check(t, err)
	if err := checkReachable(t.Context(), at); err == nil || !strings.Contains(err.Error(), "another process is listening") {
		t.Errorf("got %v, want an error about the listener", err)
	}
	if _, _, err := reservePort(netip.MustParseAddr("192.0.2.1")); err == nil || errors.Is(err, ErrNoLoopback) {
		t.Errorf("non-local address: got %v, want a bind error", err)
	}
}
