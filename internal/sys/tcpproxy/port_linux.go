package tcpproxy

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// reserve binds a socket that never listens to a free port. The kernel then refuses connections to the port, and gives it only to the same
// user's sockets that ask for it by number and set SO_REUSEPORT. SO_REUSEADDR, which most servers set, is not enough
// (net/ipv4/inet_connection_sock.c, inet_bind_conflict).
func reserve(context.Context) (_ net.Addr, release func() error, err error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socket", err)
	}
	release = func() error { return unix.Close(fd) }
	loopback := [4]byte{127, 0, 0, 1}
	var bound unix.Sockaddr
	if err = reusePort(fd); err == nil {
		err = unix.Bind(fd, &unix.SockaddrInet4{Addr: loopback})
	}
	if err == nil {
		bound, err = unix.Getsockname(fd)
	}
	if err != nil {
		return nil, nil, errors.Join(os.NewSyscallError("bind", err), release())
	}
	return &net.TCPAddr{IP: loopback[:], Port: bound.(*unix.SockaddrInet4).Port}, release, nil
}

// shareReservation is the net.ListenConfig.Control of a listener on a reserved port.
func shareReservation(_, _ string, socket syscall.RawConn) error { return control(socket, reusePort) }

func reusePort(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) }

// Mute makes the kernel drop the packets that arrive for a TCP listener or connection, or ends that. It needs no privileges: the socket
// demands the highest possible TTL, while clients send 64 by default (net/ipv4/tcp_ipv4.c, tcp_v4_rcv). It has no effect on a closed
// socket, or in a sandbox that lacks the option.
func Mute(socket syscall.Conn, muted bool) {
	ttl := 0
	if muted {
		ttl = 255
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = control(raw, func(fd int) error { return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MINTTL, ttl) }) // see above
	}
}
