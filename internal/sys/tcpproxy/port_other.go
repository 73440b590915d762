//go:build !linux

package tcpproxy

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// reserve keeps a free port in use with a connection to it. Unlike a socket that is only bound, for which macOS drops connection attempts,
// this lets the kernel refuse them. It does not keep out a listener that sets SO_REUSEADDR.
func reserve(ctx context.Context) (_ net.Addr, release func() error, err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	defer stopListening(listener)
	client, err := new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
	if err != nil {
		return nil, nil, err
	}
	server, err := listener.Accept()
	if err != nil {
		return nil, nil, errors.Join(err, client.Close())
	}
	return listener.Addr(), func() error { return errors.Join(client.Close(), server.Close()) }, nil
}

// shareReservation has nothing to do, because Go's listeners set SO_REUSEADDR.
func shareReservation(_, _ string, _ syscall.RawConn) error { return nil }

// Mute has no effect, because only Linux can drop a socket's packets without privileges.
func Mute(syscall.Conn, bool) {}
