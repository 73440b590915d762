package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// flushInterval limits how much of the ledger is lost if this process is killed.
	flushInterval = 100 * time.Millisecond
	// workerExitTimeout is how long a worker may take to return after its request is canceled. A worker takes longer only if a Target
	// ignores its context.
	workerExitTimeout = 5 * time.Second
)

// Tally counts ledger entries by outcome.
type Tally struct {
	Acknowledged int64
	Refused      int64
	Unknown      int64
}

// Load is a running workload. Its methods are safe for concurrent use.
type Load struct {
	options  Options
	recorder *Recorder // never nil, because workers use it to build transaction guards even if there are no readers
	readers  *readers  // nil unless Options.Recorder is set
	roster   *roster

	startedAt      time.Time
	isMeasured     atomic.Bool  // a Meter has been started
	latestProgress atomic.Int64 // by clock, when a put other than a standby write was last acknowledged
	latestTerm     atomic.Int64 // highest Raft term in the response to a write

	acknowledged atomic.Int64
	refused      atomic.Int64
	unknown      atomic.Int64
	revisions    atomic.Int64  // number of acknowledged writes that created a revision
	probers      atomic.Int64  // number of probers and standby writers created so far
	sessionLease atomic.Int64  // the lock holder's most recent session lease, or 0
	filled       chan struct{} // closed when revisions reaches Options.Keys

	pace pace

	stopMonitor    func()             // stops the measurement of stalls
	stopWorkers    context.CancelFunc // prevents new requests
	cancelRequests context.CancelFunc // cancels in-flight requests
	drained        chan struct{}      // closed when all workers have returned

	failOnce sync.Once
	err      error // first ledger error; read only after drained is closed
	stopOnce sync.Once
	stopErr  error
}

// Start starts the workload and returns without waiting for any member. The workload runs until Stop is called or ctx is done. In both
// cases the caller must call Stop, which finalizes the ledger.
func Start(ctx context.Context, options Options) (*Load, error) {
	options = options.withDefaults()
	if err := options.validate(); err != nil {
		return nil, fmt.Errorf("start workload: %w", err)
	}
	requestCtx, cancelRequests := context.WithCancel(ctx)
	runCtx, stopWorkers := context.WithCancel(requestCtx)
	l := &Load{
		options:        options,
		recorder:       options.Recorder,
		roster:         newRoster(options.Targets),
		startedAt:      time.Now(),
		filled:         make(chan struct{}),
		stopMonitor:    options.Observer.stalls.start(ctx),
		stopWorkers:    stopWorkers,
		cancelRequests: cancelRequests,
		drained:        make(chan struct{}),
	}
	if options.Keys == 0 {
		close(l.filled)
	}
	if options.Recorder != nil {
		l.readers = startReaders(ctx, options, l.roster)
	} else {
		l.recorder = NewRecorder(options.DigestKey, nil)
	}

	var wg sync.WaitGroup
	var groups []*pool // one per workersPerConnection workers
	for index := range options.Workers {
		if index%workersPerConnection == 0 {
			groups = append(groups, l.roster.newPool(options.Access))
		}
		connections := groups[len(groups)-1]
		wg.Go(func() {
			if l.readers != nil {
				l.readers.waitForBaseline(runCtx)
			}
			newWorker(l, index, connections).run(runCtx, requestCtx)
		})
	}
	wg.Go(func() { l.flushPeriodically(runCtx) })
	go func() {
		wg.Wait()
		for _, connections := range groups {
			connections.close()
		}
		close(l.drained)
	}()
	return l, nil
}

// AddTargets makes all clients also use those of the targets whose names are new.
func (l *Load) AddTargets(targets []Target) { l.roster.add(targets) }

// WaitForWatches waits until the workload's watches have received every write acknowledged so far. It stops waiting for a member that is
// unreachable, or that has had the writes for 20 seconds without sending the events. The Recorder records the second case.
func (l *Load) WaitForWatches(ctx context.Context) {
	if l.readers != nil {
		l.readers.waitForWatches(ctx)
	}
}

// WaitForReaders waits until the readers and watchers have recorded enough responses to check, however short the workload is. It gives up
// if they get none or the writers stop. The verdict then shows that there was nothing to check.
func (l *Load) WaitForReaders(ctx context.Context) {
	if l.readers == nil {
		return
	}
	// Some reads cannot be checked because they depend on writes with an unknown outcome, so one is not enough.
	const minReads = 4 * readBatchSize
	condition := await.Condition{Name: "reads and watch events", Interval: 20 * time.Millisecond, Timeout: await.DefaultPatience}
	_ = await.Until(ctx, condition, func(context.Context) error {
		select {
		case <-l.drained:
			return nil
		default:
		}
		if reads, events := l.recorder.readCount.Load(), l.recorder.eventCount.Load(); reads < minReads || events == 0 {
			return fmt.Errorf("%d reads and %d events so far", reads, events)
		}
		return nil
	})
}

// AwaitFilled waits until Options.Keys acknowledged writes have created a revision. It returns an error if ctx is done or the workload
// stops first.
func (l *Load) AwaitFilled(ctx context.Context) error {
	var cause error
	select {
	case <-l.filled:
		return nil
	case <-ctx.Done():
		cause = context.Cause(ctx)
	case <-l.drained:
		cause = l.err
		if cause == nil {
			cause = errors.New("the workload has stopped")
		}
	}
	t := l.Tally()
	return fmt.Errorf("wait for the initial writes: %w (%d needed, %d acknowledged, %d rejected, %d unknown)",
		cause, l.options.Keys, t.Acknowledged, t.Refused, t.Unknown)
}

// Tally returns the current counts. They are consistent with each other only after Stop.
func (l *Load) Tally() Tally {
	return Tally{Acknowledged: l.acknowledged.Load(), Refused: l.refused.Load(), Unknown: l.unknown.Load()}
}

// LatestRevision returns the highest revision that any client has seen.
func (l *Load) LatestRevision() int64 { return l.recorder.LatestRevision() }

// RevisionsCreated returns the number of acknowledged writes that have created a revision. A write that changes nothing creates no
// revision.
func (l *Load) RevisionsCreated() int64 { return l.revisions.Load() }

// Stop stops the workload and finalizes the ledger. It waits for in-flight requests until Options.DrainGrace has elapsed or ctx is done,
// and then cancels them, which makes their outcome unknown. If the ledger could not be written or a worker does not return, Stop returns an
// error and does not finalize the ledger, so that it cannot be mistaken for a complete one. Stop is idempotent.
func (l *Load) Stop(ctx context.Context) (Tally, error) {
	l.stopOnce.Do(func() {
		if l.readers != nil {
			l.readers.cancel()
		}
		l.stopErr = l.stopAndFinalize(ctx)
		if l.readers != nil {
			l.readers.wg.Wait()
		}
		l.stopMonitor()
	})
	return l.Tally(), l.stopErr
}

func (l *Load) stopAndFinalize(ctx context.Context) error {
	if err := l.StopWriting(ctx); err != nil {
		return err
	}
	if err := errors.Join(l.options.Ledger.Flush(), l.options.Ledger.End()); err != nil {
		return fmt.Errorf("stop workload: finalize ledger: %w", err)
	}
	return nil
}

// StopWriting stops the workers in the same way as Stop, but leaves the readers and watchers running and the ledger open.
func (l *Load) StopWriting(ctx context.Context) error {
	l.stopWorkers()
	select {
	case <-l.drained:
	case <-time.After(l.options.DrainGrace):
	case <-ctx.Done():
	}
	l.cancelRequests()
	select {
	case <-l.drained:
	case <-time.After(workerExitTimeout):
		return fmt.Errorf("stop workload: the ledger is incomplete because a worker is still running %s after its request was canceled",
			workerExitTimeout)
	}
	if l.err != nil {
		return fmt.Errorf("stop workload: %w", l.err)
	}
	return nil
}

// execute sends op and fills in the request, the timing and the outcome in entry. The caller must have set entry.Changes.
func (l *Load) execute(
	ctx context.Context, client *clientv3.Client, op operation, compares []clientv3.Cmp, entry *ledger.Entry,
) (writeResult, error) {
	entry.Seq = op.seq
	entry.Op = op.kind
	entry.Prefix = ledger.Key(op.prefix)
	entry.Lease = op.lease
	entry.TTLSeconds = op.ttl
	entry.Floor = l.recorder.LatestRevision()
	entry.Call = time.Now().UTC()
	result, err := op.send(ctx, client, compares)
	entry.Return = time.Now().UTC()
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), errAbandoned) {
		err = errAbandoned
	}
	if err != nil {
		entry.Outcome = classify(err)
		entry.Reason = err.Error()
		return result, err
	}
	entry.Outcome = ledger.Acknowledged
	entry.Revision = result.header.GetRevision()
	entry.Owns = result.createdRevision
	entry.Else = result.tookElse
	entry.Member = identity.MemberID(result.header.GetMemberId())
	entry.Cluster = identity.ClusterID(result.header.GetClusterId())
	for i := range entry.Changes {
		entry.Changes[i].Void = entry.Changes[i].Delete && result.deleted[i] == 0
	}
	l.recorder.RecordRevision(entry.Revision)
	storeMax(&l.latestTerm, int64(result.header.GetRaftTerm()))
	if entry.ShowsAvailability() && !entry.IsStandby() {
		storeMax(&l.latestProgress, l.clock())
	}
	return result, nil
}

// record appends an entry to the ledger and counts it.
func (l *Load) record(entry ledger.Entry) error {
	if err := l.options.Ledger.Append(entry); err != nil {
		return fmt.Errorf("append to ledger: %w", err)
	}
	switch entry.Outcome {
	case ledger.Acknowledged:
		total := l.acknowledged.Add(1)
		if l.readers != nil {
			l.readers.onAcknowledged(total)
		}
	case ledger.Refused:
		l.refused.Add(1)
	default:
		l.unknown.Add(1)
	}
	if entry.Owns && l.revisions.Add(1) == int64(l.options.Keys) {
		close(l.filled)
	}
	return nil
}

// fail records the first ledger error and stops the workers, because writes that are missing from the ledger cannot be verified.
func (l *Load) fail(err error) {
	l.failOnce.Do(func() {
		l.err = err
		l.stopWorkers()
	})
}

func (l *Load) flushPeriodically(ctx context.Context) {
	ticker := time.NewTicker(flushInterval)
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
