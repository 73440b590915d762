package process

import (
	"errors"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

// The test binds without SO_REUSEADDR, which is the same conflict check that the kernel makes before it assigns an ephemeral port
// (inet_csk_find_open_port).
func TestReservedPortIsUnavailableToOthers(t *testing.T) {
	held, release, err := reservePort(netip.MustParseAddr("127.0.0.1"))
	check(t, err)
	bind := func() error {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		check(t, err)
		defer unix.Close(fd) //nolint:errcheck // test cleanup
		return unix.Bind(fd, &unix.SockaddrInet4{Addr: held.Addr().As4(), Port: int(held.Port())})
	}
	if err := bind(); !errors.Is(err, unix.EADDRINUSE) {
		t.Errorf("got %v, want EADDRINUSE", err)
	}
	check(t, release())
	check(t, bind())
}
