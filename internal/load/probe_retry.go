package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// probeAttempts limits how many times a probe is started.
	probeAttempts = 4
	// requestAttempts limits how many times a request that is safe to repeat is sent. etcd gives up on each attempt after about 7 seconds.
	requestAttempts = 8
	// retryDelay gives the cluster time to elect a leader.
	retryDelay = 500 * time.Millisecond
	// resumeTimeout is how long a member may take to serve reads again before an interrupted probe is abandoned.
	resumeTimeout = 20 * time.Second
)

var (
	// errWriteInterrupted marks the error of a write that failed because of a leader election or a timeout.
	errWriteInterrupted = errors.New("the write was interrupted")
	// errOutOfAttempts indicates that a request failed requestAttempts times. The request may still be applied, which could mislead another
	// attempt of the probe, so the probe ends.
	errOutOfAttempts = errors.New("too many failed attempts")
)

// runWithRetries runs the probe. It restarts the probe if a write was interrupted or a member did not respond, unless the probe has found a
// violation or its member stays unavailable. A put or a grant is never sent twice, because each attempt could take effect. Instead, the
// probe starts over with new keys and leases.
func (p *prober) runWithRetries(ctx context.Context, probe Probe) error {
	for attempt := 1; ; attempt++ {
		err := probe.run(ctx, p)
		interrupted := (errors.Is(err, errWriteInterrupted) || errors.Is(err, errUnreachable)) && !errors.Is(err, errOutOfAttempts)
		if !interrupted || len(p.violations) > 0 || attempt == probeAttempts || !p.memberResumes(ctx) {
			return err
		}
		if attempt == 1 { // the workload may be what has kept the member from responding in time
			defer p.load.Throttle()()
		}
		p.keySuffix = fmt.Sprintf("-%d", attempt+1)
	}
}

// memberResumes reports whether the prober's member serves a linearizable read within resumeTimeout.
func (p *prober) memberResumes(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	_, err := p.get(ctx, keypage.FirstKey)
	return err == nil
}

// get sends a linearizable read, and retries it after a transient error.
func (p *prober) get(ctx context.Context, key string, opts ...clientv3.OpOption) (resp *clientv3.GetResponse, err error) {
	err = sendWithRetries(ctx, nil, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, probeRequestTimeout)
		defer cancel()
		resp, err = p.client.Get(ctx, key, opts...)
		return err
	})
	return resp, err
}

// key returns the name of a key in the probe's current attempt. A late write from an earlier attempt cannot change that key.
func (p *prober) key(name string) string { return name + p.keySuffix }

// sendWithRetries calls send until it succeeds or fails permanently. The request must be safe to repeat. If a repetition fails with
// alreadyApplied, an earlier attempt has taken effect, which counts as success. For a read, alreadyApplied is nil.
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
