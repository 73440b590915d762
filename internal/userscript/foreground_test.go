package userscript

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// A listener stands in for etcd. The error must include the reason whether the wait gives up or the context times out first.
func TestRunbookThatWaitsForFirstMember(t *testing.T) {
	errTimeout := errors.New("it took too long")
	for name, limit := range map[string]struct{ ready, total time.Duration }{
		"wait gives up": {ready: time.Second, total: time.Minute},
		"timeout":       {ready: 8 * time.Second, total: 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeoutCause(t.Context(), limit.total, errTimeout)
			defer cancel()
			endpoints := []string{startsAfter(t, 1500*time.Millisecond), startsAfter(t, time.Hour), startsAfter(t, time.Hour)}
			err := WaitForeground(ctx, endpoints, make(chan struct{}), limit.ready, func(context.Context) bool { return true })
			if err == nil || !strings.Contains(err.Error(), "1 of 3 members") || !strings.Contains(err.Error(), "Start all members") ||
				errors.Is(err, errTimeout) != (name == "timeout") {
				t.Errorf("got %v, want advice to start all members, and the context's cause only after a timeout", err)
			}
		})
	}
}

// startsAfter returns an endpoint that starts listening after the delay.
func startsAfter(t *testing.T, delay time.Duration) (endpoint string) {
	t.Helper()
	address, err := loopback.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	timer := time.AfterFunc(delay, func() {
		var config net.ListenConfig
		if listener, err := config.Listen(t.Context(), "tcp", address); err == nil {
			t.Cleanup(func() { _ = listener.Close() })
		}
	})
	t.Cleanup(func() { timer.Stop() })
	return "http://" + address
}

// A listener stands in for etcd.
func TestRunbookThatKeepsEtcdInForeground(t *testing.T) {
	endpoint := startsAfter(t, 1500*time.Millisecond) // late enough to be seen as down first
	writable := make(chan struct{})
	idle := func(context.Context) bool { return false }
	lingering := make(chan error, 1)
	go func() { lingering <- WaitForeground(t.Context(), []string{endpoint}, writable, time.Second, idle) }()
	if err := <-lingering; err == nil || !strings.Contains(err.Error(), "1 of 1 members") {
		t.Errorf("without a write: got %v, want an error about 1 of 1 members", err)
	}
	close(writable)
	if err := WaitForeground(t.Context(), []string{endpoint}, writable, time.Second, idle); err != nil {
		t.Errorf("after a write: got %v, want nil", err)
	}
}
