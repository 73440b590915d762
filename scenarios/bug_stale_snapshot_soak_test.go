//go:build soak

package scenarios_test

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
)

// This open bug has no upstream issue, so it is not a knownBug with a row in the track record table.
//
// Steps do not suffice, because the spec repeats its attempt until etcd fails.
var _ = Describe("a follower after a Raft snapshot", Label("soak", "track-record", "issue:open#stale-snapshot", "version:3.7.5"), func() {
	It("cannot restart if it has saved an older one afterward, on etcd 3.7.5", func(ctx SpecContext) {
		const tries = 50
		bug := knownBug{Members: 3, Args: []string{"--snapshot-count=10", "--snapshot-catchup-entries=5"}}
		for attempt := range tries {
			if found := bug.try(ctx, attempt, restartAfterRaftSnapshot); len(found) > 0 {
				Expect(found[0].Text).To(ContainSubstring(exitcause.StaleSnapshotNotice))
				AddReportEntry("reproduced", fmt.Sprintf("run %d: %s", attempt+1, found[0].Text))
				return
			}
		}
		Fail("the bug was not reproduced: the member always restarted")
	})
})

// restartAfterRaftSnapshot lets a follower apply a backlog while it receives a Raft snapshot, and restarts it before any further write.
func restartAfterRaftSnapshot(t *trial) {
	const writes = 600 // more than the 512 messages that the leader sends to a follower that does not respond
	follower := t.follower()
	t.lag(follower, func() { t.fill(writes) })
	t.awaitSnapshot(follower)
	must(follower.Kill(t.ctx))
	Expect(follower.Start(t.ctx)).To(Succeed())
	if err := follower.AwaitReady(t.ctx, t.cluster.ID(), time.Minute); err != nil {
		t.find(drill.Ended, follower.Name(), "%v", err)
	}
}
