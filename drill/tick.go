package drill

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/request"
)

// tickInterval is the pause between the entries that tickFor sends through a member.
const tickInterval = 5 * time.Millisecond

// tickFor commits Raft entries that change nothing through the members, until stop is called. A fault that its victims survive, such as a
// hung disk, has no effect on an idle cluster. tickFor does nothing for other faults.
func tickFor(ctx context.Context, traits faults.Traits, members []*harness.Member) (stop func()) {
	if !traits.ComesBack {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, m := range members {
		wg.Go(func() { _ = request.Tick(ctx, m, math.MaxInt, tickInterval) }) // the fault may block or fail them
	}
	return func() {
		cancel()
		wg.Wait()
	}
}
