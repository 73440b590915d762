// Package loopback allocates unused loopback addresses.
package loopback

import (
	"context"
	"crypto/rand"
	"net"
	"net/netip"
)

// Any returns a random address in 127.0.0.0/8, avoiding the ranges that DNS resolvers and distributions use. Linux can listen on all of
// these addresses, but other systems usually support only 127.0.0.1.
func Any() netip.Addr {
	var random [3]byte
	rand.Read(random[:])
	second := 16 + random[0]%224 // 16 to 239, which excludes addresses such as 127.0.0.53 and 127.0.1.1
	last := 1 + random[2]%254    // 1 to 254, so that the address does not look like a network or broadcast address
	return netip.AddrFrom4([4]byte{127, second, random[1], last})
}

// FreeAddress returns a host and port that were free a moment ago. On 127.0.0.1, a different process could soon be given the same port, so
// FreeAddress uses a random address from Any if the system supports it.
func FreeAddress(ctx context.Context) (string, error) {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", netip.AddrPortFrom(Any(), 0).String())
	if err != nil {
		listener, err = config.Listen(ctx, "tcp", "127.0.0.1:0")
	}
	if err != nil {
		return "", err
	}
	return listener.Addr().String(), listener.Close()
}
