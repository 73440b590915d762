package process

import (
	"encoding/binary"
	"errors"
	"math"
	"net"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The layout of struct inet_diag_msg; see sock_diag(7).
const (
	diagRemotePortOffset = 6
	diagInodeOffset      = 68
	diagMessageBytes     = 72
)

// lookUpSocket is a socketLookup that asks the kernel for that one socket, which needs no privileges. An error does not prove that the
// socket is gone: a kernel without the module tcp_diag also responds with ENOENT (net/ipv4/inet_diag.c, inet_diag_cmd_exact).
func lookUpSocket(local, remote *net.TCPAddr) (uint64, error) {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return 0, err
	}
	defer conn.Close() //nolint:errcheck // the request has been answered by then
	sockets, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request},
		Data:   diagRequest(local, remote),
	})
	if err != nil {
		return 0, err
	}
	if len(sockets) != 1 || len(sockets[0].Data) < diagMessageBytes {
		return 0, errors.New("the kernel's response does not describe one socket")
	}
	socket := sockets[0].Data
	if int(binary.BigEndian.Uint16(socket[diagRemotePortOffset:])) != remote.Port {
		return 0, nil // without such a connection, the kernel describes a listener on the local port
	}
	return uint64(binary.NativeEndian.Uint32(socket[diagInodeOffset:])), nil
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
