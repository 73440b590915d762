//go:build soak

package scenarios_test

import (
	"context"
	"fmt"
	"sync"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
)

// This open bug has no upstream issue, so it is not a knownBug with a row in the track record table.
//
// Steps do not suffice, because the spec repeats its attempt until etcd fails.
var _ = Describe("a removed member", Label("soak", "track-record", "issue:open#removed-compacting", "version:3.7.5"), func() {
	It("panics if clients are waiting for a physical compaction, on etcd 3.7.5", func(ctx SpecContext) {
		const tries = 20
		bug := knownBug{Members: 3, Args: []string{"--compaction-batch-limit=1", "--compaction-sleep-interval=1h"}}
		for attempt := range tries {
			if found := bug.try(ctx, attempt, removeWhileCompacting); len(found) > 0 {
				AddReportEntry("reproduced", fmt.Sprintf("run %d: %s", attempt+1, found[0].Text))
				return
			}
		}
		Fail("the bug was not reproduced: the member never panicked")
	})
})

// removeWhileCompacting removes a follower while clients wait for it to finish physical compactions. The first compaction must block the
// others. Each waiting request is one more chance to use the database after the member has closed it.
func removeWhileCompacting(t *trial) {
	const compactions = 200
	victim := t.follower()
	client := t.client(victim)
	last := t.fill(compactions + 1)

	ctx, cancel := context.WithCancel(t.ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for revision := last - compactions + 1; revision <= last; revision++ {
		wg.Go(func() { _, _ = client.Compact(ctx, revision, clientv3.WithCompactPhysical()) }) // the member exits before it responds
		Eventually(ctx, func() error {
			_, err := client.Get(ctx, "fill/0", clientv3.WithRev(revision-1))
			return err
		}).WithPolling(time.Millisecond).Should(MatchError(ContainSubstring("compacted")))
	}
	victim.ExpectEnd()
	must(t.cluster.Remove(t.ctx, t.member(0).Name(), victim.Name(), time.Minute))
	must(victim.Wait(t.ctx))
	if must(victim.Said(t.ctx, "(*backend).ForceCommit")) != "" {
		t.find(drill.Ended, victim.Name(), "%s", victim.LastLines(t.ctx, 12))
	}
}
