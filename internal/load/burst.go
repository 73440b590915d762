package load

import (
	"context"
	"time"
)

const (
	// burstWrites limits the writes per worker in a burst. A signal to a local process arrives during the first or the second, but a
	// container engine takes longer.
	burstWrites = 32
	// burstStartTimeout limits the wait for workers that cannot write, such as those that are backing off.
	burstStartTimeout = 50 * time.Millisecond
)

// burst is an exception from a throttle. The zero value is none.
type burst struct {
	left    int           // the writes that may still start
	awaited int           // the writes that must still start before started is closed
	started chan struct{} // nil if awaited has always been 0
}

// spend counts a write that starts.
func (b *burst) spend() {
	b.left = max(b.left-1, 0)
	if b.awaited > 0 {
		if b.awaited--; b.awaited == 0 {
			close(b.started)
		}
	}
}

// StartBurst overrides Throttle for a few writes or until EndBurst, so that a fault interrupts one write of each worker. It returns when
// the workers are writing. It does nothing during a pause.
func (l *Load) StartBurst(ctx context.Context) {
	if l.pace.isPaused() {
		return
	}
	started := make(chan struct{})
	l.pace.setBurst(burst{left: burstWrites * l.options.Workers, awaited: l.options.Workers, started: started})
	select {
	case <-started:
	case <-time.After(burstStartTimeout):
	case <-ctx.Done():
	}
}

// EndBurst ends the effect of StartBurst, if any.
func (l *Load) EndBurst() { l.pace.setBurst(burst{}) }

func (p *pace) setBurst(b burst) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.burst = b
	p.wakeWorkers()
}
