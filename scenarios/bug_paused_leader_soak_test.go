//go:build soak

package scenarios_test

import (
	"context"
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// This open bug has no upstream issue, so it is not a knownBug with a row in the track record table.
//
// Steps do not suffice, because the spec repeats its attempt until etcd fails.
var _ = Describe("a leader that resumes after a pause", Label("soak", "track-record", "issue:open#paused-leader", "version:3.7.4"), func() {
	It("revokes leases that were just renewed, on etcd 3.7.4", func(ctx SpecContext) {
		const tries = 20
		for attempt := range tries {
			if found := (knownBug{Members: 3}).try(ctx, attempt, resumePausedLeader); len(found) > 0 {
				AddReportEntry("reproduced", fmt.Sprintf("run %d: %s", attempt+1, found[0].Text))
				return
			}
		}
		Fail("the bug was not reproduced: no lease was revoked early")
	})
})

// resumePausedLeader pauses the leader for longer than the TTL of some leases, which a client keeps renewing with the new leader.
//
// The old leader checks its leadership once for all expired leases, and then revokes 16 at a time (server/etcdserver/server.go,
// revokeExpiredLeases). Many leases make it likely that it proposes some revocations after it has learned of the new leader.
func resumePausedLeader(t *trial) {
	const (
		leaseCount = 100
		ttl        = 10 * time.Second
	)
	var leases []clientv3.LeaseID
	for range leaseCount {
		leases = append(leases, must(t.writer.Grant(t.ctx, int64(ttl.Seconds()))).ID)
	}
	outage := must(t.drill.Inject(t.ctx, t.cluster, faults.Pause(faults.Leader)))
	survivor := must(t.cluster.Member(outage.Survivors[0]))
	client := t.client(survivor)
	var renewedAt time.Time // before the last round of renewals
	renewAll := func() error {
		ctx, cancel := context.WithTimeout(t.ctx, ttl/2)
		defer cancel()
		renewedAt = time.Now()
		for _, id := range leases {
			if _, err := client.KeepAliveOnce(ctx, id); err != nil {
				return err
			}
		}
		return nil
	}
	Consistently(renewAll).WithTimeout(ttl).WithPolling(time.Second).Should(Succeed())
	Expect(renewAll()).To(Succeed())
	Expect(t.drill.Heal(t.ctx, outage)).To(Succeed())

	// A revocation that the old leader appended to its own log is discarded, and times out after 7s. The remaining ones follow.
	for time.Since(renewedAt) < ttl-time.Second {
		left := len(must(client.Leases(t.ctx)).Leases)
		if age := time.Since(renewedAt); left < leaseCount && age < ttl {
			t.find(verdict.LeaseEarly, survivor.Name(), "%d of %d leases with a TTL of %s were gone %s after their renewal",
				leaseCount-left, leaseCount, ttl, age.Round(time.Millisecond))
			return
		}
		<-time.After(100 * time.Millisecond)
	}
}
