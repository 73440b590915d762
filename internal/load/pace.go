package load

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

const (
	// throttledRate is the number of writes per second that all workers of a throttled workload make together.
	throttledRate = 50
	// rushTail is how long the full rate lasts after Rush has ended, so that the next step's fault is injected under load.
	rushTail = 250 * time.Millisecond
)

// pace decides when the workers may write. The zero value lets them write at full speed.
type pace struct {
	writing sync.RWMutex // read-locked by a worker during each write

	mu      sync.Mutex
	demands paceDemands
	burst   burst
	changed chan struct{}   // closed when the demands change; nil if no worker waits
	pausing chan struct{}   // closed when a pause begins; nil if nobody waits for one
	paused  []ledger.Period // the last one has no end during a pause
}

// paceDemands counts the calls that are in effect. A pause takes precedence over a rush, and a rush over a throttle.
type paceDemands struct {
	pauses    int
	rushes    int
	throttles int
}

// PauseWrites waits until the workers' in-flight writes have returned, and blocks further writes until resume is called. Reads and watches
// continue. Pauses can overlap.
func (l *Load) PauseWrites() (resume func()) {
	resume = l.pace.demand(&l.pace.demands.pauses)
	l.pace.writing.Lock()
	defer l.pace.writing.Unlock()
	return resume
}

// Throttle limits the workers to background traffic until lift is called, so that they leave the CPU to whatever else is being tested.
func (l *Load) Throttle() (lift func()) { return l.pace.demand(&l.pace.demands.throttles) }

// Rush overrides Throttle until shortly after end is called.
func (l *Load) Rush() (end func()) {
	withdraw := l.pace.demand(&l.pace.demands.rushes)
	return func() { time.AfterFunc(rushTail, withdraw) }
}

// demand increments one of the counts until withdraw is called.
func (p *pace) demand(count *int) (withdraw func()) {
	add := func(n int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		wasPaused := p.demands.pauses > 0
		*count += n
		switch isPaused := p.demands.pauses > 0; {
		case isPaused && !wasPaused:
			p.paused = append(p.paused, ledger.Period{From: time.Now().UTC()})
			if p.pausing != nil {
				close(p.pausing)
				p.pausing = nil
			}
		case wasPaused && !isPaused:
			p.paused[len(p.paused)-1].To = time.Now().UTC()
		}
		p.wakeWorkers()
	}
	add(1)
	return sync.OnceFunc(func() { add(-1) })
}

// wakeWorkers makes the waiting workers look at the demands again. The caller must hold p.mu.
func (p *pace) wakeWorkers() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// begin waits until a worker may write, which under a throttle is at the given time. It returns false if ctx is done first. Otherwise, the
// worker must call end after its write.
func (p *pace) begin(ctx context.Context, due time.Time) bool {
	for {
		p.mu.Lock()
		isThrottled := p.demands.throttles > 0 && p.demands.rushes == 0 && p.burst.left == 0 && time.Now().Before(due)
		if p.demands.pauses == 0 && !isThrottled {
			p.burst.spend()
			p.writing.RLock()
			p.mu.Unlock()
			return true
		}
		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		changed := p.changed
		var becomesDue <-chan time.Time
		if p.demands.pauses == 0 {
			becomesDue = time.After(time.Until(due))
		}
		p.mu.Unlock()
		select {
		case <-changed:
		case <-becomesDue:
		case <-ctx.Done():
			return false
		}
	}
}

func (p *pace) end() { p.writing.RUnlock() }

func (p *pace) isPaused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.demands.pauses > 0
}

// nextPause returns a channel that is closed as soon as a pause is in effect.
func (p *pace) nextPause() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.demands.pauses > 0 {
		closed := make(chan struct{})
		close(closed)
		return closed
	}
	if p.pausing == nil {
		p.pausing = make(chan struct{})
	}
	return p.pausing
}

// pausesUntil returns the periods in which the workers were paused. A pause that is still in effect ends at the given time.
func (p *pace) pausesUntil(end time.Time) []ledger.Period {
	p.mu.Lock()
	defer p.mu.Unlock()
	pauses := slices.Clone(p.paused)
	if p.demands.pauses > 0 {
		pauses[len(pauses)-1].To = end
	}
	return pauses
}
