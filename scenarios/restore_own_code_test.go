package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// Distributions such as k3s restore one member with etcdutl's Go package and without a token. The other members then join it.
var _ = Describe("a distribution's own restore code", Label("etcd", "disaster:lost-twice"), func() {
	It("keeps the data, but repeats its cluster ID the second time", Label("via:snapshot", "size:3", "containers"), func(ctx SpecContext) {
		spec := drill.DefaultSpec()
		spec.Keys = 300
		spec.Workers = 4
		spec.Known = "- {kind: stale-id, reason: The distribution deletes the old members' data.}"
		etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), spec)
		if etcd.Report().Runtime.Name == "kube" {
			Skip("the user's code needs local processes or containers")
		}
		etcd.UseRestore(func(_ context.Context, r drilltest.RestoreRequest) error {
			if r.Name != "m1" {
				return nil
			}
			return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
				SnapshotPath:   r.Backup,
				OutputDataDir:  r.DataDir,
				Name:           r.Name,
				PeerURLs:       []string{r.PeerURL},
				InitialCluster: r.Name + "=" + r.PeerURL,
			})
		})
		etcd.StartWorkload()
		nightly := etcd.Backup()

		etcd.Inject(faults.Wipe(faults.Quorum))
		etcd.RestoreWithoutBump(nightly)
		Expect(etcd).To(And(HaveIntactKeyspace(), HaveFreshClusterID()))

		etcd.Inject(faults.Kill(faults.All))
		etcd.RestoreWithoutBump(nightly)
		Expect(etcd).To(HaveIntactKeyspace())
		Expect(HaveFreshClusterID().Match(etcd)).To(BeFalse())
		Expect(etcd.Finish().Verdict.Known).To(ConsistOf(HaveField("Text", ContainSubstring("reused the ID"))))
	})
})
