package process

import (
	"encoding/binary"
	"errors"
	"math"
	"net"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The layout of struct nlmsghdr and struct inet_diag_msg; see netlink(7) and sock_diag(7).
const (
	messageTypeOffset    = 4
	diagRemotePortOffset = 6
	diagInodeOffset      = 68
	diagMessageBytes     = 72
)

// lookUpSocket is a socketLookup that asks the kernel for that one socket, which needs no privileges. An error does not prove that the
// socket is gone: a kernel without the module tcp_diag also responds with ENOENT (net/ipv4/inet_diag.c, inet_diag_cmd_exact).
func lookUpSocket(local, remote *net.TCPAddr) (uint64, error) {
	socket, err := querySockDiag(diagRequest(local, remote))
	if err != nil {
		return 0, err
	}
	if int(binary.BigEndian.Uint16(socket[diagRemotePortOffset:])) != remote.Port {
		return 0, nil // without such a connection, the kernel describes a listener on the local port
	}
	return uint64(binary.NativeEndian.Uint32(socket[diagInodeOffset:])), nil
}

// querySockDiag sends a request, and returns the struct inet_diag_msg in the response. The kernel has queued that by the time the request
// has been sent, so a plain socket suffices, which needs fewer system calls than a netlink.Conn.
func querySockDiag(request []byte) ([]byte, error) {
	message, err := netlink.Message{
		Header: netlink.Header{Length: uint32(unix.NLMSG_HDRLEN + len(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request},
		Data:   request,
	}.MarshalBinary()
	if err != nil {
		return nil, err
	}
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd) //nolint:errcheck // the request has been answered by then
	if _, err := unix.Write(fd, message); err != nil {
		return nil, err
	}
	response := make([]byte, unix.NLMSG_HDRLEN+diagMessageBytes) // the kernel discards the attributes that follow
	n, err := unix.Read(fd, response)
	if err != nil {
		return nil, err
	}
	if n < len(response) || binary.NativeEndian.Uint16(response[messageTypeOffset:]) != unix.SOCK_DIAG_BY_FAMILY {
		return nil, errors.New("the kernel has not described the socket")
	}
	return response[unix.NLMSG_HDRLEN:], nil
}

// diagRequest returns a struct inet_diag_req_v2 for one IPv4 TCP socket.
func diagRequest(local, remote *net.TCPAddr) []byte {
	const (
		anyState     = math.MaxUint32
		anyInterface = 0
		anyCookie    = math.MaxUint64 // INET_DIAG_NOCOOKIE
	)
	data := binary.NativeEndian.AppendUint32([]byte{unix.AF_INET, unix.IPPROTO_TCP, 0, 0}, anyState)
	data = binary.BigEndian.AppendUint16(data, uint16(local.Port))
	data = binary.BigEndian.AppendUint16(data, uint16(remote.Port))
	for _, ip := range []net.IP{local.IP, remote.IP} {
		var address [net.IPv6len]byte
		copy(address[:], ip.To4())
		data = append(data, address[:]...)
	}
	data = binary.NativeEndian.AppendUint32(data, anyInterface)
	return binary.NativeEndian.AppendUint64(data, anyCookie)
}
