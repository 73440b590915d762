package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/transient"
)

const (
	// probeAttempts limits how often a probe is started.
	probeAttempts = 4
	// requestAttempts limits how often a request that is safe to repeat is sent. etcd gives up on each attempt after about 7 seconds.
	requestAttempts = 8
	// retryDelay gives the cluster time to elect a leader.
	retryDelay = 500 * time.Millisecond
)

// errOutOfAttempts indicates that a request failed requestAttempts times. The request may still be applied, which could mislead another
// attempt of the probe, so the probe ends.
var errOutOfAttempts = errors.New("too many failed attempts")

// runWithRetries runs the probe, and starts it again if a leader election or a slow disk interrupted it before it found a violation. A put
// or a grant is never sent twice, because each attempt could take effect. Instead, the probe starts over with new keys and leases.
func (p *prober) runWithRetries(ctx context.Context, probe Probe) error {
	for attempt := 1; ; attempt++ {
		err := probe.run(ctx, p)
		interrupted := (transient.Is(err) || errors.Is(err, errUnreachable)) && !errors.Is(err, errOutOfAttempts)
		if !interrupted || len(p.violations) > 0 || attempt == probeAttempts || await.Pause(ctx, retryDelay) != nil {
			return err
		}
		p.keySuffix = fmt.Sprintf("-%d", attempt+1)
	}
}

// key returns the name of a key in the probe's current attempt. A late write from an earlier attempt cannot change that key.
func (p *prober) key(name string) string { return name + p.keySuffix }

// sendWithRetries calls send until it succeeds or fails permanently. The request must be safe to repeat. If a repetition fails with
// alreadyApplied, an earlier attempt has taken effect, which counts as success.
func sendWithRetries(ctx context.Context, alreadyApplied error, send func() error) error {
	for attempt := 1; ; attempt++ {
		err := send()
		switch {
		case attempt > 1 && errors.Is(err, alreadyApplied):
			return nil
		case !transient.Is(err):
			return err
		case attempt == requestAttempts:
			return fmt.Errorf("%w: %w", errOutOfAttempts, err)
		case await.Pause(ctx, retryDelay) != nil:
			return err
		}
	}
}
