package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// A downgrade must be enabled while the newer cluster is still running. Without that, the backup can still be restored on etcd 3.5, which
// does not check the storage version, but a later upgrade can fail.
var _ = Describe("an older version", Label("etcd", "disaster:back-on-an-older-version", "full"), func() {
	DescribeTable("a snapshot saved while a downgrade is enabled starts on both versions, and the downgrade continues",
		Label("issue:k8s-snap#2795", "via:downgraded-snapshot", "size:1"),
		func(ctx SpecContext, mustCancel bool, wantStorage string) {
			l := loseAll(ctx, recovery.SavedSnapshot, func(ctx context.Context, old *harness.Cluster) {
				Expect(downgrade(ctx, old, clientv3.DowngradeEnable)).To(Succeed())
				Eventually(ctx, storageOf(old)).Should(Equal("3.6.0"))
			})
			Expect(l.source.StorageVersion).To(Equal("3.6.0"))

			By("planning the recovery")
			plan := must(l.Plan(l.source, l.down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(l.Restore(ctx, plan))
			found := must(status(ctx, newCluster.Cluster))
			Expect(found.Version).To(Equal(l.RestorePrepared().Version))
			Expect(found.DowngradeInfo.GetEnabled()).To(BeTrue(), "the snapshot should preserve the downgrade")

			By("verifying the data")
			Expect(must(l.Verify(ctx, l.evidence(plan, newCluster)))).To(BeIntact())

			if mustCancel { // above the target version, a downgrade stays enabled until it is cancelled
				Expect(must(status(ctx, newCluster.Cluster)).DowngradeInfo.GetEnabled()).To(BeTrue())
				Expect(downgrade(ctx, newCluster.Cluster, clientv3.DowngradeCancel)).To(Succeed())
			}
			Eventually(ctx, func() bool { return must(status(ctx, newCluster.Cluster)).DowngradeInfo.GetEnabled() }).Should(BeFalse())
			Eventually(ctx, storageOf(newCluster.Cluster)).Should(Equal(wantStorage))
		},
		Entry("3.7 on 3.6, where the downgrade completes", Label("version:3.7", "version:3.6"), false, "3.6.0"),
		Entry("3.7 on 3.7, where it must be cancelled", Label("version:3.7"), true, "3.7.0"),
	)

	DescribeTable("etcd 3.5 starts on a snapshot of any version, but a later upgrade to 3.6 fails on data from 3.7",
		Label("via:upgraded-after", "size:1"),
		func(ctx SpecContext, wantErr string) {
			l := loseAll(ctx, recovery.SavedSnapshot, awaitStorageVersion)

			By("planning the recovery")
			plan := must(l.Plan(l.source, l.down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(l.Restore(ctx, plan))

			By("verifying the data")
			Expect(must(l.Verify(ctx, l.evidence(plan, newCluster)))).To(BeIntact())

			By("upgrading to etcd 3.6")
			upgraded := must(upgrade(ctx, newCluster.Cluster, "3.6"))
			err := upgraded.AwaitReady(ctx, timeout)
			if wantErr == "" {
				Expect(err).NotTo(HaveOccurred())
				return
			}
			Expect(err).To(MatchError(ContainSubstring(wantErr)))
		},
		Entry("3.5 on 3.5", Label("version:3.5"), ""),
		Entry("3.6 on 3.5", Label("version:3.6", "version:3.5"), ""),
		Entry("3.7 on 3.5", Label("version:3.7", "version:3.5"), `version "3.7.0" is not supported`),
	)
})

// downgrade sends a downgrade request with etcd 3.6 as the target version.
func downgrade(ctx context.Context, cluster *harness.Cluster, action clientv3.DowngradeAction) error {
	return downgradeTo(ctx, cluster, action, "3.6")
}

// storageOf returns a function that reads the first member's storage version.
func storageOf(cluster *harness.Cluster) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		found, err := status(ctx, cluster)
		return found.StorageVersion, err
	}
}

// upgrade stops all members and restarts them on their data with a different etcd version.
func upgrade(ctx context.Context, cluster *harness.Cluster, version string) (*harness.Cluster, error) {
	for _, m := range cluster.Members() {
		if _, err := m.Stop(ctx, timeout); err != nil {
			return nil, err
		}
	}
	kept, err := cluster.Keep(cluster.Layout().Names()...)
	if err != nil {
		return nil, err
	}
	upgraded, err := harness.Prepare(ctx, cluster.Site(), harness.ClusterSpec{
		Layout: cluster.Layout(), Kept: kept, Etcd: version, Generation: upgradedGeneration,
	})
	if err != nil {
		return nil, err
	}
	return upgraded, upgraded.Start(ctx)
}
