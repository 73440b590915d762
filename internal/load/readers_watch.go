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

// Watches are open for a part of the time, because each change is a message to each open watch.
const (
	openFor   = 50 * time.Millisecond
	closedFor = 600 * time.Millisecond
	// betweenVisits is the pause after a short watch of the shared keys.
	betweenVisits = 150 * time.Millisecond
)

// progress says how far the watches of all keys through a member have come.
type progress struct {
	last int64 // revision
	away bool  // the last watch did not come further, or there was none
}

// watchAll watches all keys through one member, from the revision at which the clients began. Each watch begins after the last revision of
// the one before it.
func (b *readers) watchAll(ctx context.Context, c *connection) {
	for last := b.told.Began(); ctx.Err() == nil; await.Sleep(ctx, closedFor) {
		w, err := b.watch(ctx, c, WatchSpec{From: last + 1})
		if err == nil {
			await.Sleep(ctx, openFor)
			err = w.Await(ctx, b.told.Newest()) // the watch has its silence
			last = max(last, b.told.End(w).Last, w.Shown().Cancelled-1)
		}
		b.mu.Lock()
		b.watched[c.target.Name()] = progress{last: last, away: err != nil}
		b.mu.Unlock()
	}
}

// visit makes short watches of the shared keys through one member after the other, which begin in the past, now or in the future.
func (b *readers) visit(ctx context.Context, members []*connection, random *rand.Rand) {
	began := b.told.Began()
	for n := 0; ctx.Err() == nil; n++ {
		newest, from := b.told.Newest(), int64(0)
		switch random.IntN(3) {
		case 0:
			from = max(began, newest-random.Int64N(recent)) + 1
		case 1:
			from = newest + 1 + random.Int64N(recent)
		}
		if c := members[n%len(members)]; b.look(ctx, c, from, random) != nil {
			c.suspect()
		}
		await.Sleep(ctx, betweenVisits)
	}
}

// look opens a stream of watches through a member for a short time.
func (b *readers) look(ctx context.Context, c *connection, from int64, random *rand.Rand) error {
	client, err := c.ready(ctx, readTimeout)
	if err != nil {
		return nil //nolint:nilerr // the connection knows
	}
	all := ledger.Watch{
		Member: c.target.Name(), Key: ledger.SharedPrefix, End: ledger.Key(clientv3.GetPrefixRangeEnd(ledger.SharedPrefix)), From: from,
		Before: true,
	}
	stream := ctx
	if random.IntN(2) == 0 {
		stream = clientv3.WithRequireLeader(ctx)
	}
	s, err := b.told.openStream(stream, client, []ledger.Watch{all, drawWatch(all, random), drawWatch(all, random)})
	if err != nil {
		return err
	}
	await.Sleep(ctx, openFor)
	if due := b.told.shared.Load(); due >= from {
		s.awaitTold(ctx, due)
	}
	return s.finish(ctx)
}

// drawWatch returns a watch of a part of these keys, with any options.
func drawWatch(w ledger.Watch, random *rand.Rand) ledger.Watch {
	once := func(in int) bool { return random.IntN(in) == 0 }
	w.Before, w.Fragments, w.Progress, w.NoPuts, w.NoDeletes = once(2), once(2), once(2), once(4), once(4)
	if keys := sharedKeys(); once(2) {
		w.Key, w.End = ledger.Key(keys[random.IntN(len(keys))]), ""
	} else if all := directories(); once(2) {
		w.Key = ledger.Key(all[random.IntN(len(all))])
		w.End = ledger.Key(clientv3.GetPrefixRangeEnd(string(w.Key)))
	}
	return w
}

func (b *readers) watch(ctx context.Context, c *connection, spec WatchSpec) (*Watcher, error) {
	client, err := c.ready(ctx, readTimeout)
	if err != nil {
		return nil, err
	}
	spec.Member = c.target.Name()
	beginning, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	w, err := b.told.Watch(beginning, client, spec)
	if err != nil {
		c.suspect()
	}
	return w, err
}

// awaitTold waits until watches of all keys have been told of everything that was acknowledged until now. A member whose watches do not
// come further is not waited for.
func (b *readers) awaitTold(ctx context.Context) {
	select {
	case <-b.begun:
	default:
		return // no member has answered
	}
	due := b.told.Newest()
	_ = await.Until(ctx, await.Condition{Name: "watches to be told of everything", Interval: 20 * time.Millisecond, Timeout: 2 * silentAfter},
		func(context.Context) error {
			b.mu.Lock()
			defer b.mu.Unlock()
			for member, at := range b.watched {
				if at.last < due && !at.away {
					return fmt.Errorf("those of %s are at revision %d", member, at.last)
				}
			}
			return nil
		}) // each watch has its silence
}
