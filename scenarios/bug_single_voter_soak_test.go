//go:build soak

package scenarios_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// This open bug has no upstream issue, so it is not a knownBug with a row in the track record table.
//
// Steps do not suffice, because the spec repeats its attempt until etcd fails.
var _ = Describe("the last remaining voter", Label("soak", "track-record", "issue:open#single-voter", "version:3.7.5"), func() {
	It("serves a stale linearizable read after the leader is removed, on etcd 3.7.5", func(ctx SpecContext) {
		const tries = 20
		for attempt := range tries {
			if found := (knownBug{Members: 2}).try(ctx, attempt, removeLeaderOfTwo); len(found) > 0 {
				AddReportEntry("reproduced", fmt.Sprintf("run %d: %s", attempt+1, found[0].Text))
				return
			}
		}
		Fail("the bug was not reproduced: no read was stale")
	})
})

// removeLeaderOfTwo removes the leader of a two-member cluster while clients write through the leader and read from the follower.
func removeLeaderOfTwo(t *trial) {
	const writers = 16
	leader := must(t.cluster.Leader(t.ctx, time.Minute))
	survivor := t.cluster.Without(leader.Name()).Members()[0]
	writer, reader := t.client(leader), t.client(survivor)

	ctx, cancel := context.WithCancel(t.ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	var acknowledged atomic.Int64 // the revision of a write that has completed
	var report sync.Once
	for range writers {
		wg.Go(func() {
			for ctx.Err() == nil {
				resp, err := writer.Put(ctx, "key", "value")
				if err != nil {
					return
				}
				acknowledged.Store(max(acknowledged.Load(), resp.Header.Revision))
			}
		})
	}
	read := func() {
		floor := acknowledged.Load()
		if resp, err := reader.Get(ctx, "key"); err == nil && resp.Header.Revision < floor {
			report.Do(func() {
				t.find(verdict.Rewound, survivor.Name(), "read revision %d after revision %d was acknowledged", resp.Header.Revision, floor)
			})
		}
	}
	wg.Go(func() { // reads block during the election, and only one that is sent after the last write can be stale
		for ticks := time.Tick(5 * time.Millisecond); ctx.Err() == nil; <-ticks {
			wg.Go(read)
		}
	})
	leader.ExpectEnd()
	_, _ = t.cluster.Remove(t.ctx, leader.Name(), leader.Name(), 10*time.Second) // the leader may exit before it responds
	must(t.client(survivor).Put(t.ctx, "key", "after the election"))
}
