package loopback

import (
	"net"
	"net/netip"
	"testing"
)

func TestFreeAddress(t *testing.T) {
	seen := map[string]bool{}
	for range 20 {
		address, err := FreeAddress(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if parsed, err := netip.ParseAddrPort(address); err != nil || !parsed.Addr().IsLoopback() || parsed.Port() == 0 || seen[address] {
			t.Errorf("got %s, %v; want a new loopback address with a port", address, err)
		}
		seen[address] = true
		listener, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		if err := listener.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
