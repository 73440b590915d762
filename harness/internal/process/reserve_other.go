//go:build !linux

package process

import (
	"net"
	"net/netip"
)

// reservePort finds a free port on the address. It cannot keep the port reserved, because on systems other than Linux a bound socket would
// also block the member. If the port is taken in the meantime, the member fails to start with an error that says so.
func reservePort(address netip.Addr) (netip.AddrPort, func() error, error) {
	listener, err := net.Listen("tcp", netip.AddrPortFrom(address, 0).String())
	if err != nil {
		return netip.AddrPort{}, nil, err
	}
	bound, err := netip.ParseAddrPort(listener.Addr().String())
	if closeErr := listener.Close(); err == nil {
		err = closeErr
	}
	return bound, func() error { return nil }, err
}
