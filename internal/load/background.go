package load

import (
	"context"
	"errors"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// narrowWindowBytes is the smallest flow control window that gRPC allows. With it, about 150 writes block a slow watch's stream and
	// overflow the member's buffer of 128 responses (server/storage/mvcc/watchable_store.go, chanBufLen).
	narrowWindowBytes = 64 << 10
	// unreadDuration is how long a slow watch leaves its stream unread each time.
	unreadDuration = time.Second
	// maxSlowRevisions limits the CPU time that slow watches take from a fast workload. A watch that is further behind reads only this many
	// revisions, and is then replaced.
	maxSlowRevisions = 500
)

// BackgroundOptions configures a Background.
type BackgroundOptions struct {
	Targets []Target
	// Access must not need a password, because a login commits a Raft entry.
	Access   harness.Access
	Observer *Observer
	// Suits reports whether a member with the given etcd version gets the clients.
	Suits func(version string) bool
	// PollsLease adds a client that polls a lease's TTL. The leader responds to it, so every member's version must suit.
	PollsLease bool
}

// Background keeps the misbehaving clients that commit nothing connected to every member, whatever happens to the member. Idle and future
// watches start at once. The clients that need writes start with Follow.
type Background struct {
	options     BackgroundOptions
	roster      *roster
	workload    *Load
	hasWorkload chan struct{} // closed when workload is set
	cancel      context.CancelFunc
	wg          sync.WaitGroup
}

// StartBackground starts the clients without waiting for any member. The caller must call Stop.
func StartBackground(ctx context.Context, options BackgroundOptions) *Background {
	ctx, cancel := context.WithCancel(ctx)
	b := &Background{options: options, roster: newRoster(options.Targets), hasWorkload: make(chan struct{}), cancel: cancel}
	access := options.Access
	access.WindowBytes = narrowWindowBytes
	b.wg.Go(func() {
		b.roster.newPool(access).runOnEach(ctx, func(_ int, c *connection) {
			defer c.close()
			for ; ctx.Err() == nil; await.Sleep(ctx, reconnectInterval) {
				b.runWhileConnected(ctx, c)
				c.invalidate()
			}
		})
	})
	return b
}

// AddTargets starts the clients for those of the targets whose names are new.
func (b *Background) AddTargets(targets []Target) { b.roster.add(targets) }

// Follow adds the clients that need a workload, which must have a Recorder. Call it at most once, and call Stop before Load.Stop.
func (b *Background) Follow(workload *Load) {
	b.workload = workload
	close(b.hasWorkload)
}

// Stop stops the clients, and returns when they have reported what they saw. It is idempotent.
func (b *Background) Stop() {
	b.cancel()
	b.wg.Wait()
}

// runWhileConnected runs a member's clients until its connection ends. A member that merely stops responding keeps them.
//
// A graceful shutdown ends the connection, but then waits 7 seconds for open streams (server/embed/etcd.go, stopServers). The clients
// close theirs at once, so that they lengthen neither the shutdown nor the gap in writes.
func (b *Background) runWhileConnected(ctx context.Context, c *connection) {
	client, err := c.readyClient(ctx, readTimeout)
	if err != nil {
		return
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() {
		client.ActiveConnection().WaitForStateChange(ctx, connectivity.Ready)
		cancel()
	})
	// The member may have restarted on a different build.
	status, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return
	}
	if b.options.Suits(status.Version) {
		wg.Go(func() { b.keepIdleWatches(ctx, client, c.target.Name()) })
		wg.Go(func() { b.runWithWorkload(ctx, c, client) })
	}
	<-ctx.Done()
}

// keepIdleWatches keeps a member's idle and future watches open, and checks them until ctx is done.
func (b *Background) keepIdleWatches(ctx context.Context, client *clientv3.Client, member string) {
	for ; ctx.Err() == nil; await.Sleep(ctx, reconnectInterval) {
		streamCtx, cancel := context.WithCancel(ctx)
		if watches, err := b.options.Observer.openIdleWatches(streamCtx, client, member); err == nil {
			watches.checkUntilEnded(streamCtx)
		}
		cancel()
	}
}

// runWithWorkload waits for the workload, and runs a member's clients that need it until ctx is done.
func (b *Background) runWithWorkload(ctx context.Context, c *connection, client *clientv3.Client) {
	select {
	case <-b.hasWorkload:
	case <-ctx.Done():
		return
	}
	select {
	case <-b.workload.readers.hasBaseline:
	case <-ctx.Done():
		return
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	if b.options.PollsLease {
		wg.Go(func() { b.workload.queryTimeToLive(ctx, c) })
	}
	for ; ctx.Err() == nil; await.Sleep(ctx, reconnectInterval) {
		_ = b.workload.recorder.watchSlowly(ctx, client, c.target.Name()) // only wrong responses are findings, and those are recorded
	}
}

// watchSlowly watches all keys on a stream that it reads only now and then. It returns when a watch has ended, has stalled or is too far
// behind. Like any recorded watch, these must receive every event, or be canceled because of a compaction.
func (r *Recorder) watchSlowly(ctx context.Context, client *clientv3.Client, member string) (err error) {
	plain := ledger.Watch{Member: member, End: "\x00", From: max(r.LatestRevision(), r.baselineRevision()) + 1}
	withProgress := plain
	withProgress.Progress = true
	withPrevious := plain
	withPrevious.PrevKV = true
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := r.openStream(ctx, client, []ledger.Watch{plain, withProgress, withPrevious})
	if err != nil {
		return err
	}
	defer func() {
		cancel() // a confirmation would have to wait for all unread events
		err = errors.Join(err, stream.close(ctx))
	}()
	for ctx.Err() == nil {
		reached, err := stream.position()
		if err != nil {
			return err
		}
		stream.leaveUnread(ctx, unreadDuration)
		revision, err := memberRevision(ctx, client)
		if err != nil {
			continue
		}
		target := min(revision, reached+maxSlowRevisions)
		if isStalled := stream.waitForRevision(ctx, target); isStalled || target < revision {
			return nil
		}
	}
	return nil
}
