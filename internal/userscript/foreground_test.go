package userscript

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"
)

// TestARunbookThatWaitsForOneOfThreeMembersIsTold has a listener in place of etcd. The run ends before, or after, the runbook is given up.
func TestARunbookThatWaitsForOneOfThreeMembersIsTold(t *testing.T) {
	late := errors.New("it took too long")
	for name, ready := range map[string]time.Duration{"given up": time.Second, "timeout": 8 * time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeoutCause(t.Context(), 6*time.Second, late)
			defer cancel()
			endpoints := []string{startsAfter(t, 1500*time.Millisecond), startsAfter(t, time.Hour), startsAfter(t, time.Hour)}
			err := AwaitLingering(ctx, endpoints, make(chan struct{}), ready, func(context.Context) bool { return true })
			if err == nil || !strings.Contains(err.Error(), "1 of 3 members") || !strings.Contains(err.Error(), "start all members") ||
				errors.Is(err, late) != (name == "timeout") {
				t.Errorf("got %v", err)
			}
		})
	}
}

// startsAfter returns an endpoint that nothing listens on until then.
func startsAfter(t *testing.T, later time.Duration) (endpoint string) {
	t.Helper()
	var config net.ListenConfig
	listener, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	timer := time.AfterFunc(later, func() {
		if again, err := config.Listen(t.Context(), "tcp", listener.Addr().String()); err == nil {
			t.Cleanup(func() { _ = again.Close() })
		}
	})
	t.Cleanup(func() { timer.Stop() })
	return "http://" + listener.Addr().String()
}

// TestARunbookThatKeepsEtcdInTheForegroundIsNoticed has a listener in place of etcd.
func TestARunbookThatKeepsEtcdInTheForegroundIsNoticed(t *testing.T) {
	endpoint := startsAfter(t, 1500*time.Millisecond) // after it was seen down
	writable, idle := make(chan struct{}), func(context.Context) bool { return false }
	lingering := make(chan error, 1)
	go func() { lingering <- AwaitLingering(t.Context(), []string{endpoint}, writable, time.Second, idle) }()
	if err := <-lingering; err == nil || !strings.Contains(err.Error(), "1 of 1 members") {
		t.Errorf("no write: %v", err)
	}
	close(writable)
	if err := AwaitLingering(t.Context(), []string{endpoint}, writable, time.Second, idle); err != nil {
		t.Errorf("after a write: %v", err)
	}
}
