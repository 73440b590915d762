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
// The caller closes writable at the first acknowledged write. isBusy reports whether the runbook is running a command other than etcd.
func WaitForeground(
	ctx context.Context, endpoints []string, writable <-chan struct{}, readyTimeout time.Duration, isBusy func(context.Context) bool,
) error {
	progress := runbookProgress{wasDown: map[string]bool{}, started: map[string]bool{}, last: time.Now()}
	// A stuck runbook is diagnosed well before the wait gives up on it, so that the reason is available if ctx is done first.
	diagnoseAfter := readyTimeout / 8
	giveUpAfter := 2 * readyTimeout
	var stuckErr error
	err := await.Until(ctx, await.Condition{Name: "the runbook to exit", Interval: time.Second}, func(ctx context.Context) error {
		listening := progress.update(ctx, endpoints, writable)
		idle := time.Since(progress.last)
		stuckErr = nil
		if !progress.written && len(progress.started) > 0 && idle > diagnoseAfter {
			stuckErr = fmt.Errorf("the runbook has started %d of %d members and is still running, but the cluster is not accepting writes. "+
				"Start all members in the background before waiting for any of them", len(progress.started), len(endpoints))
		}
		outcomeKnown := progress.written || stuckErr != nil
		fullyRecovered := progress.written && listening == len(endpoints)
		switch {
		case outcomeKnown && idle > giveUpAfter:
			return nil
		case fullyRecovered && idle > foregroundGrace && !isBusy(ctx):
			return nil
		}
		return errors.New("the runbook is still running")
	})
	switch {
	case err == nil:
		return stuckErr
	case stuckErr != nil:
		return fmt.Errorf("%w: %w", context.Cause(ctx), stuckErr)
	}
	return context.Cause(ctx)
}

// runbookProgress tracks the visible effects of a running runbook.
type runbookProgress struct {
	wasDown map[string]bool // endpoints that were not listening at some point
	started map[string]bool // endpoints that began to listen after being down, which excludes members that survived the disaster
	written bool            // the cluster has accepted a write
	last    time.Time       // when a member last started, or the first write was noticed
}

// update records newly started members and the first write. It returns the number of endpoints that are listening.
func (p *runbookProgress) update(ctx context.Context, endpoints []string, writable <-chan struct{}) (listening int) {
	for _, endpoint := range endpoints {
		if !isListening(ctx, endpoint) {
			p.wasDown[endpoint] = true
			continue
		}
		listening++
		if p.wasDown[endpoint] && !p.started[endpoint] {
			p.started[endpoint] = true
			p.last = time.Now()
		}
	}
	select {
	case <-writable:
		if !p.written {
			p.written = true
			p.last = time.Now()
		}
	default:
	}
	return listening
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
