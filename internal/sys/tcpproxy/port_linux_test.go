package tcpproxy

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"time"
)

func TestAPortStaysReservedInEveryMode(t *testing.T) {
	port, err := Reserve(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	address := port.Addr().String()
	for _, mode := range []Mode{Refuse, Accept, Refuse, Ignore, Accept} {
		if err := port.SetMode(t.Context(), mode); err != nil {
			t.Fatal(err)
		}
		if _, err := net.Listen("tcp", address); !errors.Is(err, syscall.EADDRINUSE) {
			t.Fatalf("mode %d: a different listener got %v, want EADDRINUSE", mode, err)
		}
		timeout := map[Mode]time.Duration{Ignore: 50 * time.Millisecond}[mode]
		client, err := net.DialTimeout("tcp", address, timeout)
		var dialErr net.Error
		switch {
		case mode == Refuse && errors.Is(err, syscall.ECONNREFUSED):
		case mode == Ignore && errors.As(err, &dialErr) && dialErr.Timeout():
		case mode == Accept && err == nil:
			server, err := port.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close() //nolint:errcheck // it must not keep the port from listening again
			defer client.Close() //nolint:errcheck // likewise
		default:
			t.Fatalf("mode %d: the connection attempt returned %v", mode, err)
		}
	}
	if err := port.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := port.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept returned %v after Close", err)
	}
}
