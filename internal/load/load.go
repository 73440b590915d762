// Package load writes to a cluster, records every write with its outcome in a ledger, and reads the data of single members.
//
// It only records requests and responses. It does not know about faults or expected data loss.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Target is a member that receives writes; *harness.Member implements it. Endpoint is called again after a failed call, because a restarted
// member can have a new address. It must return when its context ends.
type Target interface {
	Name() string
	Endpoint(ctx context.Context) (harness.Endpoint, error)
}

// Ledger records the writes; *ledger.Writer implements it. It must be safe for concurrent use.
type Ledger interface {
	Append(entry ledger.Entry) error
	Flush() error
	End() error
}

// Profile names a mix of writes.
type Profile string

// The profiles.
const (
	// Mixed makes puts, overwrites, deletes, transactions over several keys, leases and puts attached to them.
	Mixed Profile = "mixed"
	// Puts makes only puts of new keys: every acknowledged write is one key and one revision. It is meant for measurements.
	Puts Profile = "puts"
)

// Options configures a load. Targets and Ledger are required.
type Options struct {
	Targets []Target
	// Access names the accepted cluster: the outcome of a write that another cluster acknowledges is unknown. If zero, any cluster is
	// accepted.
	Access  harness.Access
	Ledger  Ledger
	Profile Profile // Mixed if empty
	// Keys is the number of acknowledged writes with a revision for which AwaitFilled waits. With Puts, it is also the number of keys. The
	// load continues after that.
	Keys       int
	ValueBytes int // length of every value, 256 if zero, at least MinValueBytes
	Workers    int // each makes one call at a time; 64 if zero
	// Distinct has every put write a value that no other has, so that the keys of a restored cluster tell its revision (verify.FindOrigin).
	// Without it, some puts keep the value.
	Distinct bool
	// Seed determines the operations of every worker and their order, but not the order between workers.
	Seed        uint64
	DigestKey   []byte        // of the values' digests, see ledger.Digest
	CallTimeout time.Duration // for one call; 1 s if zero
	LeaseTTL    time.Duration // of every lease, in whole seconds; 1 h if zero, so that leases outlive the drill
	// Told, if set, lets clients read and watch beside the writers, and keeps what they are told.
	Recorder *Recorder
	// Admit, if set, is asked before each call of a worker. After an error the worker changes to the next member.
	Admit func(context.Context, *clientv3.Client) error
	// LeaseMark, unless 0, is the upper half of the ID of each lease that a worker grants.
	LeaseMark int32
	// Pause is the time between two calls of a worker; 0 for none.
	Pause time.Duration
	// DrainGrace is the time that Stop gives to calls in flight before it cancels them; 250 ms if zero.
	DrainGrace time.Duration
}

// MinValueBytes is the minimum length of a value. Its head contains the worker and the sequence.
const MinValueBytes = 32

// flushEvery limits the part of the ledger that is lost if this process is killed.
const flushEvery = 100 * time.Millisecond

// drainLimit is the maximum time for a worker to return after its call was cancelled. Only a Target that ignores its context needs longer.
const drainLimit = 5 * time.Second

// Tally counts the entries of the ledger by outcome.
type Tally struct {
	Acknowledged int64
	Refused      int64
	Unknown      int64
}

// Load is a running load. Its methods are safe for concurrent use.
type Load struct {
	options Options
	told    *Recorder // without readers and watchers it only helps the writers to choose guards
	beside  *readers  // nil without readers and watchers

	acknowledged, refused, unknown, owned atomic.Int64
	users                                 atomic.Int64 // that have worked beside the workers
	filled                                chan struct{}

	endCalls  context.CancelFunc // cancels the calls in flight
	endBegins context.CancelFunc // prevents new calls
	drained   chan struct{}      // closed when every worker has returned

	failOnce sync.Once
	failure  error // read after drained was closed
	stopOnce sync.Once
	stopErr  error
}

// Start starts the workers and returns without waiting for any member. The load runs until Stop or until ctx ends. In both cases the caller
// must call Stop, which ends the ledger.
func Start(ctx context.Context, options Options) (*Load, error) {
	options = options.withDefaults()
	if err := options.check(); err != nil {
		return nil, fmt.Errorf("start load: %w", err)
	}
	l := &Load{options: options, filled: make(chan struct{}), drained: make(chan struct{})}
	if options.Keys == 0 {
		close(l.filled)
	}
	calls, endCalls := context.WithCancel(ctx)
	begins, endBegins := context.WithCancel(calls)
	l.endCalls, l.endBegins = endCalls, endBegins

	if l.told = options.Recorder; l.told == nil {
		l.told = NewRecorder(options.DigestKey, nil)
	}
	var running sync.WaitGroup
	var all []*connection
	var targets []Target
	for _, target := range options.Targets {
		targets = append(targets, &address{Target: target})
	}
	if options.Recorder != nil {
		l.beside = startBeside(ctx, options, targets)
	}
	for index := range options.Workers {
		if index%workersPerConnection == 0 {
			for _, target := range targets {
				all = append(all, &connection{target: target, access: options.Access})
			}
		}
		mine := all[len(all)-len(targets):]
		running.Go(func() {
			if l.beside != nil {
				l.beside.awaitBegin(begins)
			}
			newWorker(l, index, mine).run(begins, calls)
		})
	}
	running.Go(func() { l.flush(begins) })
	go func() {
		running.Wait()
		for _, c := range all {
			c.close()
		}
		close(l.drained)
	}()
	return l, nil
}

// WaitForWatches waits until the watches beside the load have been told of everything that was acknowledged until now. It gives up when a member
// is away, or has had the changes for 20 s without telling them, which its Recorder then shows.
func (l *Load) WaitForWatches(ctx context.Context) {
	if l.beside != nil {
		l.beside.awaitTold(ctx)
	}
}

// AwaitFilled waits until Options.Keys acknowledged writes own a revision. It returns an error if ctx or the load ends before that.
func (l *Load) AwaitFilled(ctx context.Context) error {
	var cause error
	select {
	case <-l.filled:
		return nil
	case <-ctx.Done():
		cause = context.Cause(ctx)
	case <-l.drained:
		cause = l.failure
		if cause == nil {
			cause = errors.New("the load has ended")
		}
	}
	t := l.Tally()
	return fmt.Errorf("fill with %d writes: %w; so far %d acknowledged, %d refused, %d unknown",
		l.options.Keys, cause, t.Acknowledged, t.Refused, t.Unknown)
}

// Tally returns the current counts. They are consistent with each other only after Stop.
func (l *Load) Tally() Tally {
	return Tally{Acknowledged: l.acknowledged.Load(), Refused: l.refused.Load(), Unknown: l.unknown.Load()}
}

// Owning returns the current number of acknowledged writes that own a revision. The others changed nothing.
func (l *Load) Owning() int64 { return l.owned.Load() }

// Stop ends the load and the ledger. It waits up to DrainGrace, or until ctx ends, for the calls in flight, and then cancels them, which
// makes their outcome unknown. If the ledger could not be written or a worker does not return, Stop returns an error and does not end the
// ledger, so that it does not look complete. Stop is idempotent.
func (l *Load) Stop(ctx context.Context) (Tally, error) {
	l.stopOnce.Do(func() {
		if l.beside != nil {
			l.beside.end()
		}
		l.stopErr = l.stop(ctx)
		if l.beside != nil {
			l.beside.running.Wait()
		}
	})
	return l.Tally(), l.stopErr
}

func (l *Load) stop(ctx context.Context) error {
	if err := l.StopWriting(ctx); err != nil {
		return err
	}
	if err := errors.Join(l.options.Ledger.Flush(), l.options.Ledger.End()); err != nil {
		return fmt.Errorf("stop load: end ledger: %w", err)
	}
	return nil
}

// StopWriting ends the writers as Stop does. Readers and watchers go on.
func (l *Load) StopWriting(ctx context.Context) error {
	l.endBegins()
	defer l.endCalls()
	select {
	case <-l.drained:
	case <-time.After(l.options.DrainGrace):
	case <-ctx.Done():
	}
	l.endCalls()
	select {
	case <-l.drained:
	case <-time.After(drainLimit):
		return fmt.Errorf("stop load: a worker is still busy %s after its call was cut off; the ledger is not ended", drainLimit)
	}
	if l.failure != nil {
		return fmt.Errorf("stop load: %w", l.failure)
	}
	return nil
}

// record appends an entry to the ledger and counts it.
func (l *Load) record(entry ledger.Entry) error {
	if err := l.options.Ledger.Append(entry); err != nil {
		return fmt.Errorf("append to ledger: %w", err)
	}
	switch entry.Outcome {
	case ledger.Acknowledged:
		count := l.acknowledged.Add(1)
		if l.beside != nil {
			l.beside.acknowledged(count)
		}
	case ledger.Refused:
		l.refused.Add(1)
	default:
		l.unknown.Add(1)
	}
	if entry.Owns && l.owned.Add(1) == int64(l.options.Keys) {
		close(l.filled)
	}
	return nil
}

// fail keeps the first error and ends the load, because writes without an entry in the ledger prove nothing.
func (l *Load) fail(err error) {
	l.failOnce.Do(func() {
		l.failure = err
		l.endBegins()
	})
}

func (l *Load) flush(ctx context.Context) {
	ticker := time.NewTicker(flushEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if err := l.options.Ledger.Flush(); err != nil {
				l.fail(fmt.Errorf("flush ledger: %w", err))
			}
		}
	}
}

func (o Options) withDefaults() Options {
	o.Profile = cmp.Or(o.Profile, Mixed)
	o.ValueBytes = cmp.Or(o.ValueBytes, 256)
	o.Workers = cmp.Or(o.Workers, 64)
	o.CallTimeout = cmp.Or(o.CallTimeout, time.Second)
	o.LeaseTTL = cmp.Or(o.LeaseTTL, time.Hour)
	o.DrainGrace = cmp.Or(o.DrainGrace, 250*time.Millisecond)
	return o
}

func (o Options) check() error {
	switch {
	case len(o.Targets) == 0:
		return errors.New("there is no member to write to")
	case o.Ledger == nil:
		return errors.New("there is no ledger to write down what it does")
	case o.Profile != Mixed && o.Profile != Puts:
		return fmt.Errorf("profile %q is neither %q nor %q", o.Profile, Mixed, Puts)
	case o.Keys < 0 || o.Workers < 0 || o.CallTimeout < 0 || o.DrainGrace < 0:
		return errors.New("keys, workers, call timeout and drain grace must not be negative")
	case o.ValueBytes < MinValueBytes:
		return fmt.Errorf("values of %d bytes have no room for their head of %d", o.ValueBytes, MinValueBytes)
	case o.LeaseTTL < time.Second || o.LeaseTTL%time.Second != 0:
		return fmt.Errorf("a lease of %s is not a whole number of seconds", o.LeaseTTL)
	}
	return nil
}
