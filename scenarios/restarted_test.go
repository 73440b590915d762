package scenarios_test

import (
	"context"
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// All members of a restored cluster are killed right after they start. Any restored state that exists only in memory would be lost.
var _ = Describe("quorum killed, then all restored members killed", Label("etcd", "disaster:quorum-killed-then-all"), func() {
	It("a restored cluster keeps its identity and every write up to its restore point when it is killed and restarted",
		Label("via:snapshot", "size:3", "issue:etcd#7834", "issue:etcd#13766"), func(ctx SpecContext) {
			d := openDrill(ctx, withDisaster("quorum-killed", drill.Spec{Members: 3, Source: recovery.SavedSnapshot, Backup: drill.After}))

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faultOf("quorum-killed")))

			By("saving a snapshot from a survivor")
			snapshot := must(d.BackupFromSurvivor(ctx, outage))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan))
			before := hashes(ctx, newCluster.Cluster, newCluster.Canary.Revision)

			By("killing and restarting the restored members")
			Expect(killAll(ctx, newCluster.Cluster)).To(Succeed())
			for _, m := range newCluster.Members() {
				Expect(m.Start(ctx)).To(Succeed())
			}
			Expect(newCluster.AwaitReady(ctx, timeout)).To(Succeed(), "the members should keep their IDs")

			Expect(hashes(ctx, newCluster.Cluster, newCluster.Canary.Revision)).To(And(Equal(before), HaveLen(3), HaveEach(before[0])))

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))).To(BeIntact())
		})
})

// historyHash is a member's HashKV result, with its current revision and compaction revision.
type historyHash struct {
	hash                uint32
	revision, compacted int64
}

func hashes(ctx context.Context, cluster *harness.Cluster, revision int64) []historyHash {
	GinkgoHelper()
	var result []historyHash
	for _, m := range cluster.Members() {
		probe := must(m.Probe(ctx))
		hash, compacted, err := probe.HashKV(ctx, revision)
		Expect(err).NotTo(HaveOccurred())
		result = append(result, historyHash{hash, must(probe.Read(ctx, harness.Serializable)).Revision, compacted})
		probe.Close()
	}
	return result
}

// exitKilled is the exit code of a process that was terminated by SIGKILL.
const exitKilled = 128 + 9

// killAll sends SIGKILL to all members before it waits for any of them. It fails if a member exits for a different reason.
func killAll(ctx context.Context, cluster *harness.Cluster) error {
	for _, m := range cluster.Members() {
		if err := m.Signal(ctx, harness.Kill); err != nil {
			return err
		}
	}
	for _, m := range cluster.Members() {
		exit, err := m.Wait(ctx)
		if err == nil && exit.Code != exitKilled {
			err = fmt.Errorf("%s exited with code %d, want %d", m.Name(), exit.Code, exitKilled)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
