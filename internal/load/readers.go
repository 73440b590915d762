package load

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// What readers cost the writers is bounded: reads are made for so many acknowledged writes, several at a time because a member asks the
// leader once for all of them.
const (
	writesPerRead = 7
	readsAtOnce   = 8
	// readAtLeastEvery is the longest pause of a member's reader, when nothing is acknowledged.
	readAtLeastEvery = 200 * time.Millisecond
	readTimeout      = time.Second
	// lateReads is how many times readsAtOnce are made up for.
	lateReads = 100
	// recent is how far back requests for older revisions reach. For a watch that begins long ago, etcd reads its whole history.
	recent = 200
)

// readers are the readers and watchers of a load. They go on while members are away, until they are stopped.
type readers struct {
	told    *Recorder
	access  harness.Access
	turns   chan struct{}
	begun   chan struct{} // closed when a member has answered
	end     context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	watched map[string]progress // by member
}

// startBeside returns at once. Readers and watchers begin when a member has answered.
func startBeside(ctx context.Context, options Options, targets []Target) *readers {
	b := &readers{
		told: options.Recorder, access: options.Access,
		turns: make(chan struct{}, lateReads), begun: make(chan struct{}), watched: map[string]progress{},
	}
	ctx, b.end = context.WithCancel(ctx)
	members := make([]*connection, len(targets))
	for i, target := range targets {
		members[i] = &connection{target: target, access: b.access}
		b.watched[target.Name()] = progress{}
	}
	b.running.Go(func() {
		defer func() {
			for _, c := range members {
				c.close()
			}
		}()
		answered := func(ctx context.Context) error { return b.begin(ctx, members) }
		if await.Until(ctx, await.Condition{Name: "a member that answers"}, answered) != nil {
			return
		}
		close(b.begun)
		var all sync.WaitGroup
		for i, c := range members {
			all.Go(func() { b.watchAll(ctx, c) })
			all.Go(func() { b.read(ctx, c, rand.New(rand.NewPCG(options.Seed, uint64(i)))) })
		}
		all.Go(func() { b.visit(ctx, members, rand.New(rand.NewPCG(options.Seed, uint64(len(members))))) })
		all.Wait()
	})
	return b
}

// beginWithin bounds how long writers wait for a read of the shared keys, which shows their state best when nobody changes them.
const beginWithin = 2 * time.Second

// awaitBegin returns when the writers may begin.
func (b *readers) awaitBegin(ctx context.Context) {
	select {
	case <-b.begun:
	case <-ctx.Done():
	case <-time.After(beginWithin):
	}
}

// begin returns when a member has answered. Everything after that is compared.
func (b *readers) begin(ctx context.Context, members []*connection) (err error) {
	for _, c := range members {
		var client *clientv3.Client
		if client, err = c.ready(ctx, readTimeout); err != nil {
			continue
		}
		call, cancel := context.WithTimeout(ctx, readTimeout)
		if err = b.told.Begin(call, client); err == nil {
			_ = b.told.askQuietly(call, client, c.target.Name()) // a request that fails is no finding
		}
		cancel()
		if err == nil {
			return nil
		}
	}
	return err
}

// acknowledged gives the readers a turn.
func (b *readers) acknowledged(count int64) {
	if count%(writesPerRead*readsAtOnce) == 0 {
		select {
		case b.turns <- struct{}{}:
		default: // the readers are late
		}
	}
}

// read reads shared keys through one member until the context ends. A read that fails is no finding.
func (b *readers) read(ctx context.Context, c *connection, random *rand.Rand) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.turns:
		case <-time.After(readAtLeastEvery):
		}
		client, err := c.ready(ctx, readTimeout)
		if err != nil {
			continue
		}
		var all errgroup.Group
		for range readsAtOnce {
			reads := b.requests(random, c.target.Name())
			all.Go(func() error {
				call, cancel := context.WithTimeout(ctx, readTimeout)
				defer cancel()
				return b.told.Read(call, client, reads...)
			})
		}
		if all.Wait() != nil {
			c.suspect()
		}
	}
}

// requests draws a read, now or in the recent past, by the cluster or by one member alone. One of eight is a transaction of two reads.
func (b *readers) requests(random *rand.Rand, member string) []ledger.Read {
	reads := make([]ledger.Read, 1, 2)
	if random.IntN(8) == 0 {
		reads = reads[:2]
	}
	alone := random.IntN(8) == 0
	for i := range reads {
		read := b.told.request(random)
		read.Member, read.Serializable = member, alone
		read.Streamed = read.SortBy == "" && !read.Descending && !read.Bounded() && random.IntN(8) == 0 // etcd sends no others in parts
		newest := b.told.Newest()
		oldest := max(newest-recent, b.told.begin.Revision)
		if random.IntN(8) == 0 && newest > oldest {
			read.At = oldest + 1 + random.Int64N(newest-oldest)
		}
		if bound := max(read.Modified.Min, read.Modified.Max); bound > oldest {
			read.At = bound // a key had just this revision then
		}
		reads[i] = read
	}
	return reads
}
