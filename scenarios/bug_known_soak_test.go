//go:build soak

package scenarios_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

var _ = knownBug{
	Issue: "etcd#15220", Title: "a progress notification overtakes events",
	Broken: "3.5.7", Fixed: "3.5", Finding: drill.WatchOrder,
	Tries: 5, // on a busy machine, the watch can catch up before the progress request arrives
}.reproducedBy(func(t *trial) {
	last := t.fill(3000) // more than etcd sends in one response
	watch := t.watch(t.member(0), 1)
	Expect(watch.RequestProgress(t.ctx)).To(Succeed())
	t.await(watch, last)
})

var _ = knownBug{
	Issue: "etcd#18089", Title: "a watch that starts at the compaction revision misses a delete at that revision",
	Broken: "3.5.15", Fixed: "3.5", Finding: drill.WatchGap,
}.reproducedBy(func(t *trial) {
	t.put("k", "v")
	deleted := t.remove("k")
	t.compact(deleted, clientv3.WithCompactPhysical())
	watch := t.watch(t.member(0), deleted)
	t.await(watch, t.put("k", "later"))
})

// batchLimit is the number of records that a compaction processes before it commits and pauses.
const batchLimit = 100

// crashAfterCompaction kills a member after a compaction has removed the newest record, a tombstone, but before the compaction is marked
// as finished. etcd commits that mark separately if the previous batch was full. It returns the tombstone's revision.
func crashAfterCompaction(t *trial) (deleted int64) {
	t.fill(batchLimit - 2) // the put and the delete below complete the batch
	t.put("k", "v")
	deleted = t.remove("k")
	t.compact(deleted)
	<-time.After(rand.N(15 * time.Millisecond))
	t.crash(t.member(0))
	return deleted
}

var _ = knownBug{
	Issue: "etcd#17780", Title: "the revision decreases after a crash during a compaction",
	Broken: "3.5.13", Fixed: "3.5", Finding: drill.Rewound, Tries: 10,
	Args: []string{fmt.Sprintf("--compaction-batch-limit=%d", batchLimit)},
}.reproducedBy(func(t *trial) {
	crashAfterCompaction(t)
	t.read(t.member(0))
})

var _ = knownBug{
	Issue: "etcd#19179", Title: "a watch misses the delete at the compaction revision after a crash",
	Broken: "3.5.17", Fixed: "3.5", Finding: drill.WatchGap, Tries: 10,
	Args: []string{fmt.Sprintf("--compaction-batch-limit=%d", batchLimit)},
}.reproducedBy(func(t *trial) {
	deleted := crashAfterCompaction(t)
	watch := t.watch(t.member(0), deleted)
	t.await(watch, t.put("k", "later"))
})

var _ = knownBug{
	Issue: "etcd#22376", Title: "a value is lost and the server exits",
	Broken: "3.7.4", Finding: drill.Ended,
}.reproducedBy(func(t *trial) {
	t.put("dir/a", "old")
	written := t.write(clientv3.OpDelete("dir/", clientv3.WithFromKey()), clientv3.OpPut("dir/a", "new"))
	t.compact(written, clientv3.WithCompactPhysical())
	_, _ = t.client(t.member(0)).Get(t.ctx, "dir/a")
	t.checkExited(t.member(0))
})

var _ = knownBug{
	Issue: "etcd#13766", Title: "a write is skipped after a crash under heavy load",
	Broken: "3.5.2", Fixed: "3.5", Finding: drill.Missing,
	Tries: 120, // about one attempt in 30 hits the window
	Keys:  20_000, ValueBytes: 64, Workers: 256,
}.reproducedBy(func(t *trial) {
	load := t.load()
	t.loseAll(load)
})

var _ = knownBug{
	Issue: "etcd#14370", Title: "an acknowledged write is lost when a single member loses power",
	Broken: "3.5.4", Fixed: "3.5", Finding: drill.Lost, Tries: 10,
	Fault: faults.LosePower(faults.All), Keys: 1000, ValueBytes: 256, Workers: 32,
}.reproducedBy(func(t *trial) {
	load := t.load()
	t.loseAll(load)
})

var _ = knownBug{
	Issue: "etcd#14685", Title: "writes are applied twice after a crash during a defragmentation",
	Broken: "3.5.5", Fixed: "3.5", Finding: drill.Phantom, Tries: 20,
	Keys: 30_000, ValueBytes: 1024, Workers: 256,
}.reproducedBy(func(t *trial) {
	load := t.load()
	defragmentation := t.defragment(t.member(0))
	<-time.After(50*time.Millisecond + rand.N(200*time.Millisecond))
	t.loseAll(load)
	<-defragmentation
})

var _ = knownBug{
	Issue: "etcd#15271", Title: "a watch goes back in time when its member receives a Raft snapshot",
	Broken: "3.5.7", Fixed: "3.5", Finding: drill.WatchOrder, Tries: 30,
	Members: 3, Args: []string{"--snapshot-count=100"}, Keys: 1000, ValueBytes: 64, Workers: 64,
}.reproducedBy(func(t *trial) {
	follower := t.follower()
	load := t.load()
	for range 8 {
		t.watch(follower, t.nextRevision(follower))
	}
	Expect(load.AwaitMore(t.ctx, 1000)).To(Succeed()) // a slow watch hides the bug
	t.lag(follower, func() { t.awaitRaftSnapshotGap(load) })
	t.awaitSnapshot(follower)
	Expect(load.AwaitMore(t.ctx, 100)).To(Succeed())
	t.stop(load)
	last := t.put("k", "last")
	for _, w := range t.watches {
		t.await(w, last)
	}
})

var _ = knownBug{
	Issue: "etcd#20221", Title: "a watch on a future revision receives past events when its member receives a Raft snapshot",
	Broken: "3.5.21", Fixed: "3.5", Finding: drill.WatchOrder, Tries: 10,
	Members: 3, Args: []string{"--snapshot-count=100"}, Keys: 1000, ValueBytes: 64, Workers: 64,
}.reproducedBy(func(t *trial) {
	follower := t.follower()
	load := t.load()
	const futureRevision = 10_000_000 // the workload never reaches it
	t.watch(follower, futureRevision)
	current := t.watch(follower, t.nextRevision(follower))
	t.lag(follower, func() { t.awaitRaftSnapshotGap(load) })
	t.awaitSnapshot(follower)
	Expect(load.AwaitMore(t.ctx, 100)).To(Succeed())
	t.stop(load)
	t.await(current, t.put("k", "last"))
})

var _ = knownBug{
	Issue: "etcd#20271", Title: "a member that was defragmented while it received a Raft snapshot cannot restart",
	Broken: "3.5.21", Fixed: "3.5", Finding: drill.Ended, Tries: 20,
	Members: 3, Args: []string{"--snapshot-count=100"}, Keys: 30_000, ValueBytes: 256, Workers: 128,
}.reproducedBy(func(t *trial) {
	follower := t.follower()
	load := t.load()
	t.lag(follower, func() { t.awaitRaftSnapshotGap(load) })
	for received := ""; received == ""; { // a later defragmentation would hide the bug
		<-t.defragment(follower)
		received = must(follower.Said(t.ctx, "applying snapshot"))
	}
	t.stop(load)
	must(follower.Stop(t.ctx, time.Minute))
	t.start(follower)
})

// refused is the finding kind for an operation that the recovery needs, but that etcd rejects or never completes.
const refused drill.FindingKind = "refused"

var _ = knownBug{
	Issue: "etcd#21640", Title: "no member can be added while another one is down",
	Broken: "3.6.10", Fixed: "3.6", Finding: refused,
	Members: 5, Route: recovery.RouteReplace, Lose: faults.Minority, Keys: 1000, ValueBytes: 64, Workers: 32,
}.reproducedBy(func(t *trial) {
	load := t.load()
	outage := must(t.drill.Inject(t.ctx, t.cluster, faults.Wipe(faults.Minority)))
	plan := must(t.drill.PlanReplace(outage))
	if _, err := t.drill.Follow(t.ctx, plan, t.cluster); err != nil {
		t.find(refused, "", "%v", err)
	}
	t.stop(load)
})

var _ = knownBug{
	Issue: "etcd#20893", Title: "a learner remains in the member list after --force-new-cluster",
	Broken: "3.6.5", Fixed: "3.6", Finding: drill.Stray,
	Members: 3, Route: recovery.RouteForce, Lose: faults.Quorum, Args: []string{"--snapshot-count=100"}, Keys: 1000, ValueBytes: 64,
	Workers: 32,
}.reproducedBy(func(t *trial) {
	survivor, members := forceWithLearner(t.ctx, t.drill, t.cluster)
	if len(members) > 1 {
		t.find(drill.Stray, survivor, "%s should be the only member, but the member list is %q", survivor, members)
	}
})

var _ = knownBug{
	Issue: "bbolt#1057", Title: "no snapshot can be saved from a member whose directory was deleted",
	Broken: "3.6.4", Fixed: "3.6", Finding: refused,
	Args: []string{"--snapshot-count=1000000"}, Keys: 1000, ValueBytes: 64, Workers: 32,
}.reproducedBy(func(t *trial) {
	load := t.load()
	must(t.drill.Inject(t.ctx, t.cluster, faults.Unlink(faults.All)))
	ctx, cancel := context.WithTimeout(t.ctx, 10*time.Second)
	defer cancel()
	if _, err := t.drill.Backup(ctx, t.cluster); err != nil {
		t.find(refused, "", "%v", err)
	}
	t.stop(load)
})

// forceWithLearner adds a learner, kills the quorum, and restarts the survivor with --force-new-cluster. It returns the survivor's name
// and the names in its member list.
func forceWithLearner(ctx context.Context, d *drill.Drill, voters *harness.Cluster) (name string, members []string) {
	GinkgoHelper()
	seats := must(harness.NewLayout(voters.Site(), 4, "")).Seats

	By("adding a learner")
	grown := must(voters.Add(ctx, harness.Addition{
		Seat: seats[3], Via: "m1", Learner: true, Generation: 1, Within: timeout,
	}))
	learner := must(grown.Member("m4"))
	Expect(learner.Start(ctx)).To(Succeed())
	defer func() { _, _ = learner.Kill(ctx) }() // it may be down already
	probe := must(learner.AwaitLed(ctx, timeout))
	probe.Close()

	By("starting the workload")
	load := must(d.StartLoad(ctx, voters, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())

	By("injecting the fault")
	outage := must(d.Inject(ctx, voters, faults.Kill(faults.Quorum)))
	Expect(outage).To(HaveLostQuorum())
	survivor := must(d.BestSurvivor(ctx, outage))
	must(load.Stop(ctx))
	must(learner.Kill(ctx))

	By("stopping the remaining members")
	down := must(d.StopAll(ctx, outage))

	By("planning the recovery")
	plan := must(d.PlanForce(down, survivor.Name()))
	plan.Joining = nil // no other member is added
	plan.Steps = stepsBefore(plan.Steps, recovery.DoErase)

	By("running the recovery plan")
	alone := must(d.Follow(ctx, plan, voters))
	Expect(alone.ID()).To(Equal(voters.ID()))
	return survivor.Name(), memberNames(ctx, must(alone.Member(survivor.Name())))
}
