//go:build integration

package process

import (
	"net"
	"testing"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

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
