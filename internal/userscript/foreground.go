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

// lingersAfter is how long a runbook may run after all members answer and a client could write.
const lingersAfter = 30 * time.Second

// AwaitLingering returns when a runbook only runs because it keeps etcd in the foreground: long after the first write, while nothing more
// starts. It is an error if the context ends, or if a member was started and no client can write for twice the time that a cluster may
// take. busy reports whether the runbook has a program running that is not etcd.
func AwaitLingering(
	ctx context.Context, endpoints []string, writable <-chan struct{}, ready time.Duration, busy func(context.Context) bool,
) error {
	down, started := map[string]bool{}, map[string]bool{}
	since := time.Now() // when the last change was seen
	served := false
	var stuck error
	err := await.Until(ctx, await.Condition{Name: "the end of the runbook", Interval: time.Second}, func(ctx context.Context) error {
		up := 0
		for _, endpoint := range endpoints {
			switch {
			case !accepts(ctx, endpoint):
				down[endpoint] = true
				continue
			case down[endpoint] && !started[endpoint]:
				started[endpoint], since = true, time.Now()
			}
			up++
		}
		select {
		case <-writable:
			if !served {
				served, since = true, time.Now()
			}
		default:
		}
		idle := time.Since(since)
		if stuck = nil; !served && len(started) > 0 && idle > ready/8 {
			stuck = fmt.Errorf("the runbook still runs, has started %d of %d members, and no client can write: start all members in the "+
				"background before it waits for one", len(started), len(endpoints))
		}
		switch {
		case served && (idle > 2*ready || up == len(endpoints) && idle > lingersAfter && !busy(ctx)):
			return nil
		case stuck != nil && idle > 2*ready:
			return nil
		}
		return errors.New("it still runs")
	})
	switch {
	case err == nil:
		return stuck
	case stuck != nil:
		return fmt.Errorf("%w: %w", context.Cause(ctx), stuck)
	}
	return context.Cause(ctx)
}

// accepts reports whether something listens at the endpoint.
func accepts(ctx context.Context, endpoint string) bool {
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
