package process

import (
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// connectedPair returns both ends of a new connection, and the inode of the sender's socket.
func connectedPair(t *testing.T) (sender *net.TCPConn, accepted net.Conn, inode uint64) {
	t.Helper()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}) // not the sender's address
	check(t, err)
	defer func() { check(t, listener.Close()) }()
	sender, err = net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr))
	check(t, err)
	t.Cleanup(func() { _ = sender.Close() }) // a test may have closed it
	accepted, err = listener.Accept()
	check(t, err)
	t.Cleanup(func() { check(t, accepted.Close()) })
	socket, err := sender.SyscallConn()
	check(t, err)
	inode, err = inodeOf(socket)
	check(t, err)
	return sender, accepted, inode
}

// canListSockets reports whether sock_diag lists TCP sockets, which does not depend on the addresses in the request.
func canListSockets() bool {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return false
	}
	defer conn.Close() //nolint:errcheck // nothing was written
	sockets, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request | netlink.Dump},
		Data:   diagRequest(&net.TCPAddr{}, &net.TCPAddr{}),
	})
	return err == nil && len(sockets) > 0
}

func TestSocketIsLookedUpWithoutTheTable(t *testing.T) {
	sender, _, want := connectedPair(t)
	local := sender.LocalAddr().(*net.TCPAddr)
	remote := sender.RemoteAddr().(*net.TCPAddr)
	got, err := lookUpSocket(local, remote)
	if err != nil && !canListSockets() {
		needs.Missing(t, "a kernel with sock_diag for TCP: "+err.Error())
	}
	if err != nil || got != want {
		t.Fatalf("got inode %d and error %v, want inode %d", got, err, want)
	}

	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: local.IP})
	check(t, err)
	defer func() { check(t, listener.Close()) }()
	if got, _ := lookUpSocket(listener.Addr().(*net.TCPAddr), remote); got != 0 {
		t.Errorf("got inode %d for a port that only has a listener, want 0", got)
	}
}

func TestRemoteInodeWithAndWithoutNetlink(t *testing.T) {
	lookups := map[string]socketLookup{
		"netlink":     lookUpSocket,
		"no netlink":  func(_, _ *net.TCPAddr) (uint64, error) { return 0, syscall.EPROTONOSUPPORT },
		"no tcp_diag": func(_, _ *net.TCPAddr) (uint64, error) { return 0, syscall.ENOENT },
	}
	for name, lookup := range lookups {
		for ending, linger := range map[string]int{"closed": -1, "reset": 0} {
			t.Run(name+"/"+ending, func(t *testing.T) {
				sender, accepted, want := connectedPair(t)
				if got, err := remoteInode(accepted, lookup); err != nil || got != want {
					t.Errorf("got inode %d and error %v, want inode %d", got, err, want)
				}
				check(t, errors.Join(sender.SetLinger(linger), sender.Close()))
				_, _ = io.ReadAll(accepted) // waits until the connection has ended
				if got, err := remoteInode(accepted, lookup); !errors.Is(err, errSenderGone) {
					t.Errorf("got inode %d and error %v after the connection has ended, want %v", got, err, errSenderGone)
				}
			})
		}
	}
}

func TestPolledSocketIsFoundWithoutListingDescriptors(t *testing.T) {
	sender, _, inode := connectedPair(t)
	if !new(poller).hasSocket("self", inode) {
		t.Error("the socket was not found in this process")
	}
	if new(poller).hasSocket(strconv.Itoa(os.Getppid()), inode) {
		t.Error("the socket was found in the parent process")
	}
	check(t, sender.Close())
	if new(poller).hasSocket("self", inode) {
		t.Error("the socket was found after it was closed")
	}
}
