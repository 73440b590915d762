package userscript

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// foregroundGrace is how long a runbook may keep running after all members are listening and the cluster has accepted a write.
const foregroundGrace = 30 * time.Second

// WaitForeground detects a runbook that does not exit because it runs etcd in the foreground.
//
// It returns nil once the cluster has accepted a write and the runbook has stopped making progress. It returns an error if ctx is done, or
// if the runbook has started a member but the cluster accepts no write for twice readyTimeout.
//
// The caller closes writable at the first acknowledged write. busy reports whether the runbook is running a command other than etcd.
func WaitForeground(
	ctx context.Context, endpoints []string, writable <-chan struct{}, readyTimeout time.Duration, busy func(context.Context) bool,
) error {
	wasDown := map[string]bool{}
	started := map[string]bool{}
	lastProgress := time.Now()
	written := false
	var stuck error
	err := await.Until(ctx, await.Condition{Name: "the runbook to exit", Interval: time.Second}, func(ctx context.Context) error {
		listening := 0
		for _, endpoint := range endpoints {
			if !isListening(ctx, endpoint) {
				wasDown[endpoint] = true
				continue
			}
			listening++
			if wasDown[endpoint] && !started[endpoint] {
				started[endpoint] = true
				lastProgress = time.Now()
			}
		}
		select {
		case <-writable:
			if !written {
				written = true
				lastProgress = time.Now()
			}
		default:
		}
		idle := time.Since(lastProgress)
		// Diagnose a stuck runbook well before giving up on it, so that the reason is available if ctx is done first.
		stuck = nil
		if !written && len(started) > 0 && idle > readyTimeout/8 {
			stuck = fmt.Errorf("the runbook has started %d of %d members and is still running, but the cluster accepts no writes; "+
				"start all members in the background before waiting for any of them", len(started), len(endpoints))
		}
		switch {
		case (written || stuck != nil) && idle > 2*readyTimeout:
			return nil
		case written && listening == len(endpoints) && idle > foregroundGrace && !busy(ctx):
			return nil
		}
		return errors.New("the runbook is still running")
	})
	switch {
	case err == nil:
		return stuck
	case stuck != nil:
		return fmt.Errorf("%w: %w", context.Cause(ctx), stuck)
	}
	return context.Cause(ctx)
}

// isListening reports whether the endpoint accepts TCP connections.
func isListening(ctx context.Context, endpoint string) bool {
	parsed, err := url.Parse(endpoint)
	if err != nil {
		return false
	}
	connection, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", parsed.Host)
	if err != nil {
		return false
	}
	return connection.Close() == nil
}
