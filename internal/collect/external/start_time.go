package external

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/metrics"
)

// startTimeMetric is exported by the Prometheus client's process collector, which etcd serves at /metrics on its client URLs.
const startTimeMetric = "process_start_time_seconds"

// StartTimes returns when each responding member's process started, by that member's clock. It omits the members that serve no metrics.
func (c *Cluster) StartTimes(ctx context.Context) map[identity.MemberID]time.Time {
	times := map[identity.MemberID]time.Time{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, m := range c.Members {
		if m.Fault != "" {
			continue
		}
		wg.Go(func() {
			if start, found := c.startTime(ctx, m.Endpoint); found {
				mu.Lock()
				defer mu.Unlock()
				times[m.Member] = start
			}
		})
	}
	wg.Wait()
	return times
}

func (c *Cluster) startTime(ctx context.Context, endpoint string) (start time.Time, found bool) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	sample, _ := metrics.Read(ctx, c.Dialer, endpoint, c.TLS) // etcd may serve its metrics elsewhere
	seconds, found := sample[startTimeMetric]
	return time.UnixMilli(int64(seconds * 1000)), found
}
