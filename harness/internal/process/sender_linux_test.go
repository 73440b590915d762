package process

import (
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"syscall"
	"testing"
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
