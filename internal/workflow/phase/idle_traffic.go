package phase

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// tickInterval is the pause between the entries that TickFor sends through a member.
const tickInterval = 5 * time.Millisecond

// lagSenders is the number of clients that TickFor sends through a member for the fault lag, which needs up to 105,000 entries.
const lagSenders = 64

// TickFor commits Raft entries that change nothing through the members, until stop is called. A fault that its victims survive, such as a
// hung disk, has no effect on an idle cluster. TickFor does nothing for other faults.
func TickFor(ctx context.Context, traits faults.Traits, members []*harness.Member) (stop func()) {
	if !traits.ComesBack {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	pause := tickInterval
	if slices.Contains(strings.Split(traits.Name, ","), "lag") {
		members = slices.Repeat(members, lagSenders)
		pause = 0
	}
	for _, m := range members {
		wg.Go(func() {
			for ctx.Err() == nil {
				_ = collect.Tick(ctx, m, math.MaxUint64, pause) // the fault may block or fail them
				await.Sleep(ctx, tickInterval)
			}
		})
	}
	return func() {
		cancel()
		wg.Wait()
	}
}

// nudgeInterval is the pause before each entry that Nudge commits. Most members catch up sooner.
const nudgeInterval = 2 * time.Second

// Nudge commits occasional Raft entries that change nothing through the members, until stop is called. It does nothing unless the
// cluster can be idle: when an application replaces the workload, and in a scenario, whose steps can pause the writers.
//
// After a Raft snapshot, a member may need another entry to complete its start. See docs/etcd-bugs/idle-snapshot.md.
func (d *Drill) Nudge(ctx context.Context, members ...*harness.Member) (stop func()) {
	if !d.policy.ownWorkload && !d.inScenario() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, m := range members {
		wg.Go(func() {
			for await.Pause(ctx, nudgeInterval) == nil {
				_ = collect.Tick(ctx, m, 1, 0) // the caller's wait reports a cluster that does not work
			}
		})
	}
	return func() {
		cancel()
		wg.Wait()
	}
}
