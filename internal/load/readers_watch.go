package load

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Watches are open only part of the time, because every write causes a message to every open watch.
const (
	// watchDuration is the minimum time that a watch stays open.
	watchDuration = 50 * time.Millisecond
	// allKeysWatchInterval is the delay between a member's watches of all keys.
	allKeysWatchInterval = 600 * time.Millisecond
	// sharedKeysWatchInterval is the delay between watches of the shared keys.
	sharedKeysWatchInterval = 150 * time.Millisecond
)

// watchProgress is the progress of one member's watches of all keys.
type watchProgress struct {
	revision int64 // last revision received
	stalled  bool  // the last watch failed to start or to catch up
	// wake ends the pause before the next watch. It is nil during the first pause.
	wake chan struct{}
}

// watchAllKeys follows all keys on one member from the revision at which the workload started, until ctx is done. It uses a series of short
// watches, each of which resumes where the previous one stopped.
func (r *readers) watchAllKeys(ctx context.Context, c *connection) {
	last := r.recorder.baselineRevision()
	var wake chan struct{} // nil during the first pause, so that even a short workload has a watch that resumes far behind
	for ctx.Err() == nil {
		w, err := r.startWatcher(ctx, c, last+1)
		if err == nil {
			await.Sleep(ctx, watchDuration)
			err = w.Await(ctx, r.recorder.LatestRevision()) // if the member withholds events, the summary records it
			summary := r.recorder.End(w)
			// After a compaction, resume at the compaction revision.
			last = max(last, summary.Last, w.State().CompactRevision-1)
		}
		r.mu.Lock()
		r.progress[c.target.Name()] = watchProgress{revision: last, stalled: err != nil, wake: wake}
		r.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-wake:
		case <-time.After(allKeysWatchInterval):
		}
		wake = make(chan struct{})
	}
}

// startWatcher starts a recorded watch of all keys at revision from.
func (r *readers) startWatcher(ctx context.Context, c *connection, from int64) (*Watcher, error) {
	client, err := c.readyClient(ctx, readTimeout)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	w, err := r.recorder.Watch(ctx, client, WatchSpec{Member: c.target.Name(), From: from})
	if err != nil {
		c.invalidate()
	}
	return w, err
}

// watchSharedKeys briefly watches the shared keys on each member in turn, until ctx is done. The watches start at a past, current or future
// revision.
func (r *readers) watchSharedKeys(ctx context.Context, connections *pool, random *rand.Rand) {
	baseline := r.recorder.baselineRevision()
	for n := 0; ctx.Err() == nil; n++ {
		latest := r.recorder.LatestRevision()
		var from int64 // 0 starts at the current revision
		switch random.IntN(3) {
		case 0: // a past revision
			from = max(baseline, latest-random.Int64N(maxRevisionOffset)) + 1
		case 1: // a future revision
			from = latest + 1 + random.Int64N(maxRevisionOffset)
		}
		c := connections.at(n)
		if client, err := c.readyClient(ctx, readTimeout); err == nil {
			if err := r.runWatchStream(ctx, client, c.target.Name(), from, random); err != nil {
				c.invalidate()
			}
		}
		await.Sleep(ctx, sharedKeysWatchInterval)
	}
}

// runWatchStream briefly opens a stream with three watches: one of all shared keys, and two with random ranges and options.
func (r *readers) runWatchStream(ctx context.Context, client *clientv3.Client, member string, from int64, random *rand.Rand) error {
	base := ledger.Watch{
		Member: member,
		Key:    ledger.SharedPrefix,
		End:    prefixEnd(ledger.SharedPrefix),
		From:   from,
		PrevKV: true,
	}
	streamCtx := ctx
	if oneIn(random, 2) {
		streamCtx = clientv3.WithRequireLeader(ctx)
	}
	stream, err := r.recorder.openStream(streamCtx, client, []ledger.Watch{base, randomWatch(base, random), randomWatch(base, random)})
	if err != nil {
		return err
	}
	await.Sleep(ctx, watchDuration)
	if revision := r.recorder.latestSharedPut.Load(); revision >= from {
		stream.waitForRevision(ctx, revision)
	}
	return stream.close(ctx)
}

// randomWatch returns a copy of w with random options. It may narrow the range to one shared key or one shared directory.
func randomWatch(w ledger.Watch, random *rand.Rand) ledger.Watch {
	w.PrevKV = oneIn(random, 2)
	w.Fragments = oneIn(random, 2)
	w.Progress = oneIn(random, 2)
	w.NoPuts = oneIn(random, 4)
	w.NoDeletes = oneIn(random, 4)
	if oneIn(random, 2) {
		w.Key = ledger.Key(pick(random, sharedKeys()...))
		w.End = ""
		return w
	}
	if oneIn(random, 2) {
		w.Key = ledger.Key(pick(random, sharedDirectories()...))
		w.End = prefixEnd(w.Key)
	}
	return w
}

// waitForWatches waits until the watches of all keys have received every write acknowledged so far. It skips members whose watches are
// stalled.
func (r *readers) waitForWatches(ctx context.Context) {
	select {
	case <-r.hasBaseline:
	default:
		return // no member has responded yet, so there are no watches
	}
	revision := r.recorder.LatestRevision()
	condition := await.Condition{Name: "the watches to catch up", Interval: 20 * time.Millisecond, Timeout: 2 * stallTimeout}
	// The error is not needed, because a watch that misses events records that in its summary.
	_ = await.Until(ctx, condition, func(context.Context) (behind error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for member, progress := range r.progress {
			if progress.revision >= revision || progress.stalled {
				continue
			}
			behind = fmt.Errorf("the watch on %s is at revision %d", member, progress.revision)
			select {
			case progress.wake <- struct{}{}:
			default: // a watch is open, or this is the first pause
			}
		}
		return behind
	})
}
