package process

import (
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"
)

// reservePort reserves a free port on the address and returns a function that releases it. The reservation survives member restarts.
//
// The socket is bound but never listens. The kernel then does not assign the port as an ephemeral port and refuses connections to it, but
// still allows a listener that sets SO_REUSEADDR, as all Go listeners do (net/ipv4/inet_connection_sock.c, inet_csk_bind_conflict).
func reservePort(address netip.Addr) (netip.AddrPort, func() error, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return netip.AddrPort{}, nil, fmt.Errorf("create socket: %w", err)
	}
	release := func() error { return unix.Close(fd) }
	port, err := bind(fd, address)
	if err != nil {
		return netip.AddrPort{}, nil, errors.Join(fmt.Errorf("bind %s: %w", address, err), release())
	}
	return netip.AddrPortFrom(address, port), release, nil
}

func bind(fd int, address netip.Addr) (port uint16, err error) {
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return 0, err
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: address.As4()}); err != nil {
		return 0, err
	}
	bound, err := unix.Getsockname(fd)
	if err != nil {
		return 0, err
	}
	inet, ok := bound.(*unix.SockaddrInet4)
	if !ok {
		return 0, fmt.Errorf("unexpected socket address type %T", bound)
	}
	return uint16(inet.Port), nil
}
