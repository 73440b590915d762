package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// All members of a restored cluster are killed right after they start. Any restored state that exists only in memory would be lost.
var _ = Describe("quorum killed, then all restored members killed", Label("etcd", "disaster:quorum-killed-then-all"), func() {
	It("a restored cluster keeps its identity and every write up to its restore point when it is killed and restarted",
		Label("via:snapshot", "size:3", "issue:etcd#7834", "issue:etcd#13766", "nightly"), func(ctx SpecContext) {
			// The members flush only on request, so the time that it takes to verify the restore persists nothing. The spec writes its own
			// keys, because the workload would compact the restored data before the kill.
			etcd := startClusterFor(ctx, faults.Kill(faults.All), 3, "--backend-batch-interval=1h", "--backend-batch-limit=1000000")
			writeUntilTombstone(ctx, connect(etcd))
			keys := keyspaceOf(ctx, etcd.Member("m1"), 0)
			etcd.Inject(faults.Kill(faults.Quorum))
			snapshot := etcd.Backup()
			etcd.RestoreWithoutBump(snapshot)
			Expect(etcd).To(And(HaveIntactKeyspace(), HaveFreshClusterID()))

			restored := []*harness.Member{etcd.Member("m1"), etcd.Member("m2"), etcd.Member("m3")}
			written := must(connect(etcd).Put(ctx, "first", "")).Header.Revision
			etcd.Do("compare") // waits until every member has the write
			before := hashes(ctx, written, restored...)
			etcd.Inject(faults.Kill(faults.All))
			etcd.Heal() // fails unless the members have kept their IDs

			Expect(hashes(ctx, written, restored...)).To(And(Equal(before), HaveEach(before[0])))
			Expect(keyspaceOf(ctx, restored[0], snapshot.RestorePoint)).To(Equal(keys))
			Expect(leasesWithKeys(ctx, connect(etcd))).To(HaveLen(1))
		})
})

// historyHash is a member's HashKV result, with its current revision and compaction revision.
type historyHash struct {
	hash                uint32
	revision, compacted int64
}

func hashes(ctx context.Context, revision int64, members ...*harness.Member) []historyHash {
	GinkgoHelper()
	var result []historyHash
	for _, m := range members {
		probe := must(m.Probe(ctx))
		hash, compacted, err := probe.HashKV(ctx, revision)
		Expect(err).NotTo(HaveOccurred())
		result = append(result, historyHash{hash, must(probe.Read(ctx, harness.Serializable)).Revision, compacted})
		probe.Close()
	}
	return result
}
