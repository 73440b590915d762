package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// order checks that a watch is told of each revision once, whole and in order, and of none from before its start or from before a progress
// notification (https://etcd.io/docs/v3.6/learning/api_guarantees/#watch-apis).
type order struct {
	from    int64
	last    int64 // the greatest revision so far
	open    int64 // the last revision of earlier responses; etcd sends the changes of a revision together
	covered int64 // by a progress notification
	broken  ledger.Disorder
}

func (o *order) next() { o.open = o.last }

// reached returns the revision up to which nothing is left to be told. The watch has nothing to say of those before its start.
func (o *order) reached() int64 { return max(o.last, o.covered, o.from-1) }

func (o *order) cover(revision int64) { o.covered = max(o.covered, revision) }

// take notes a change. It returns false if the change lies before the start of the watch.
func (o *order) take(revision int64) bool {
	switch {
	case revision < o.from:
		o.breach(ledger.Disorder{Revision: revision})
		return false
	case revision < o.last, revision == o.open && o.open > 0:
		o.breach(ledger.Disorder{Revision: revision, After: o.last})
	case revision <= o.covered:
		o.breach(ledger.Disorder{Revision: revision, After: o.covered, Covered: true})
	}
	o.last = max(o.last, revision)
	return true
}

func (o *order) breach(d ledger.Disorder) {
	if o.broken.Revision == 0 {
		o.broken = d
		return
	}
	o.broken.Others++
}

// Watch returns what was told of until now, as a judge needs it.
func (w *Watcher) Watch() ledger.Watch {
	w.mu.Lock()
	defer w.mu.Unlock()
	return ledger.Watch{
		ID: w.spec.ID, Member: w.spec.Member, From: w.order.from, Last: w.order.last, Disorder: w.order.broken, Silence: w.silence,
	}
}

// AskProgress asks for a progress notification: the revision up to which the watch has been told of everything.
func (w *Watcher) AskProgress(ctx context.Context) error { return w.client.RequestProgress(ctx) }

// silentAfter is how long a member may answer that it has applied a revision without telling a watch of it. A healthy one needs
// milliseconds, and on a busy machine a few seconds.
const silentAfter = 20 * time.Second

// awayAfter is how long a member may not answer until Await gives up.
const awayAfter = 3 * time.Second

// ErrAway means that the member of a watch did not answer, so that its silence proves nothing.
var ErrAway = errors.New("its member does not answer")

// Await returns when the watch has been told of this revision or a later one. It fails if the watch or the context ends before, or the
// member is away. If the member answers all the time that it has the revision, and does not tell the watch of it, Watch returns that as
// its Silence.
func (w *Watcher) Await(ctx context.Context, revision int64) error {
	silence, err := awaitTold(ctx, w.client, w.spec.Member, revision, w.position)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.silence = silence
	return err
}

// awaitTold returns when the position of a watch is this revision or a later one.
func awaitTold(
	ctx context.Context, client *clientv3.Client, member string, revision int64, position func() (int64, error),
) (silence ledger.Silence, err error) {
	answered := time.Now()
	var silent time.Duration // in which the member answered that it has the revision
	err = await.Until(ctx, await.Condition{Name: fmt.Sprintf("a watch of %s to be told of revision %d", member, revision)},
		func(ctx context.Context) error {
			at, err := position()
			if at >= revision {
				return nil
			}
			if err != nil {
				return err
			}
			call, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			resp, err := client.Get(call, "\x00", clientv3.WithSerializable(), clientv3.WithCountOnly())
			now := time.Now()
			switch {
			case err != nil && now.Sub(answered) > awayAfter:
				return await.Permanent(fmt.Errorf("%w: %w", ErrAway, err))
			case err != nil:
				silent = 0
				return err
			case resp.Header.GetRevision() < revision:
				silent = 0
			default:
				silent += min(now.Sub(answered), time.Second) // a pause of this program or machine is no silence
			}
			if silent > silentAfter {
				silence = ledger.Silence{Due: revision, For: silentAfter}
				return await.Permanent(fmt.Errorf("it is at revision %d, and its member has had the other for %s", at, silentAfter))
			}
			answered = now
			return fmt.Errorf("it is at revision %d", at)
		})
	return silence, err
}

// position returns the revision up to which nothing is left to be told, and an error if it has ended before that.
func (w *Watcher) position() (int64, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	select {
	case <-w.ended:
		return w.order.reached(), await.Permanent(fmt.Errorf("the watch has ended: compacted at %d, %s", w.shown.Cancelled, w.shown.Failure))
	default:
		return w.order.reached(), nil
	}
}
