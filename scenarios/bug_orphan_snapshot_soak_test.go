//go:build soak

package scenarios_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/interrupt"
	"github.com/etcd-drill/etcd-drill/internal/scenario/crashpoint"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// This open bug has no upstream issue, so it is not a knownBug with a row in the track record table.
//
// Steps do not suffice, because the spec repeats its attempt until etcd fails.
var _ = Describe("a survivor that crashed while it received a Raft snapshot",
	Label("soak", "track-record", "issue:open#orphan-snapshot", "version:3.7.5"), func() {
		// The fault only makes the disks faulty.
		bug := knownBug{Members: 3, Fault: faults.LosePower(faults.All), Args: []string{"--snapshot-catchup-entries=10"}}

		BeforeEach(func(ctx SpecContext) {
			if err := must(suite.runtime.Abilities(ctx)).FaultyDisks; err != nil {
				Skip(err.Error())
			}
		})

		It("loses the writes since --force-new-cluster in a second crash, on etcd 3.7.5", func(ctx SpecContext) {
			const tries = 5 // the second crash must precede the next commit, which is due within 100 ms
			for attempt := range tries {
				if found := bug.try(ctx, attempt, func(t *trial) { crashTwice(t, forceAlone) }); len(found) > 0 {
					Expect(found).To(ConsistOf(HaveField("Kind", drill.Lost)))
					AddReportEntry("reproduced", fmt.Sprintf("run %d: %s", attempt+1, found[0].Text))
					return
				}
			}
			Fail("the bug was not reproduced: no write was lost")
		})

		It("keeps its writes if it is restored from its database instead", func(ctx SpecContext) {
			Expect(bug.try(ctx, 0, func(t *trial) { crashTwice(t, restoreAlone) })).To(BeEmpty())
		})
	})

// crashTwice crashes a follower after it has recorded a Raft snapshot in its WAL, and loses the other members. It recovers that follower,
// and kills it again just after its Raft index has passed the snapshot's.
func crashTwice(t *trial, recoverAlone func(t *trial, survivor *harness.Member) *harness.Cluster) {
	survivor := t.member(2)
	snapshotIndex := crashAfterSnapshotRecord(t, survivor)
	must(t.member(0).Kill(t.ctx))
	must(t.member(1).Kill(t.ctx))

	alone := recoverAlone(t, survivor)
	m := alone.Members()[0]
	Expect(alone.AwaitReady(t.ctx, time.Minute)).To(Succeed())
	client := t.client(m)
	var acknowledged int64
	for next := must(m.Health(t.ctx)).Applied + 1; next <= snapshotIndex+2; next++ {
		if next == snapshotIndex-1 {
			Expect(await.Pause(t.ctx, time.Second)).To(Succeed()) // the member commits the earlier writes to its database
		}
		must(client.Put(t.ctx, fmt.Sprint("new/", next), "value"))
		acknowledged++
	}
	must(m.Kill(t.ctx))
	Expect(acknowledged).To(BeNumerically(">", 100))

	Expect(m.Start(t.ctx)).To(Succeed())
	Expect(alone.AwaitReady(t.ctx, time.Minute)).To(Succeed())
	if left := must(t.client(m).Get(t.ctx, "new/", clientv3.WithPrefix(), clientv3.WithCountOnly())).Count; left != acknowledged {
		t.find(drill.Lost, m.Name(), "%d of %d acknowledged keys remain", left, acknowledged)
	}
}

// crashAfterSnapshotRecord returns the index of the snapshot that the follower was receiving.
func crashAfterSnapshotRecord(t *trial, follower *harness.Member) (index uint64) {
	Expect(t.cluster.MoveLeader(t.ctx, t.member(0).Name(), time.Minute)).To(Succeed())
	must(follower.Stop(t.ctx, time.Minute))
	t.fill(200)
	crash := interrupt.Crash{Victim: follower, Point: must(crashpoint.Parse("create:member/snap/*.snap,sync:member/wal/*.wal"))}
	awaitReady := func(ctx context.Context) error { return follower.AwaitReady(ctx, t.cluster.ID(), time.Minute) }
	noWrites := func(context.Context) error { return nil } // the follower's WAL must end with the record of the snapshot
	must(crash.During(t.ctx, interrupt.Operation{StartsVictim: true, Run: awaitReady, Write: awaitReady, Overlap: noWrites}))

	local, _ := follower.Local()
	received := must(filepath.Glob(filepath.Join(local.DataDir, "member/snap/*.snap.db")))
	Expect(received).To(HaveLen(1), "the manual says that this file identifies such a member")
	must(fmt.Sscanf(filepath.Base(received[0]), "%x.snap.db", &index))
	return index
}

// forceAlone starts the survivor with --force-new-cluster. It keeps that flag for later starts, because a member whose old member list has
// returned would otherwise wait for quorum.
func forceAlone(t *trial, survivor *harness.Member) *harness.Cluster {
	alone := must(harness.Prepare(t.ctx, t.cluster.Site(), harness.ClusterSpec{
		Layout:     harness.Layout{Token: t.cluster.Layout().Token, Seats: []harness.Seat{survivor.Seat()}},
		Kept:       must(t.cluster.Keep(survivor.Name())),
		Generation: 2,
		Etcd:       survivor.Etcd(),
		Args:       []string{"--force-new-cluster"},
	}))
	Expect(alone.Start(t.ctx)).To(Succeed())
	return alone
}

// restoreAlone restores the survivor from a copy of its database, as the manual advises.
func restoreAlone(t *trial, survivor *harness.Member) *harness.Cluster {
	local, _ := survivor.Local()
	backup := filepath.Join(GinkgoT().TempDir(), "db")
	Expect(os.WriteFile(backup, must(os.ReadFile(filepath.Join(local.DataDir, "member/snap/db"))), 0o600)).To(Succeed())
	source := must(offline.Check(t.ctx, worker(), recovery.DBCopy, backup))
	down := &drill.Down{Cluster: t.cluster.Without(t.member(0).Name()).Without(t.member(1).Name())}
	return must(t.drill.Restore(t.ctx, must(t.drill.Plan(source, down, identity.FreshToken())))).Cluster
}
