package scenarios_test

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// A cluster of N members tolerates the loss of (N-1)/2. If it loses more, it accepts no writes until it is restored from a backup. These
// specs kill a majority while clients write, and restore the cluster as etcd's disaster recovery guide describes.
//
// This file uses only public packages. To run it in your own module, copy it next to the suite file that `ginkgo bootstrap` creates.
var _ = Describe("a cluster that has lost its majority", Label("etcd", "disaster:quorum-killed"), func() {
	// loseMajority starts a cluster, records every write of a workload, and kills just enough members to lose quorum.
	loseMajority := func(ctx SpecContext, members int, version string) *drilltest.Cluster {
		GinkgoHelper()
		spec := drill.DefaultSpec()
		spec.Members = members
		spec.Etcd = version
		spec.Keys = 1000
		spec.Workers = 32
		etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), spec)
		etcd.StartWorkload()

		etcd.Inject(faults.Kill(faults.Quorum))
		Expect(etcd.Outage().Victims).To(HaveLen(members/2 + 1))
		Expect(etcd).To(HaveLostQuorum())
		return etcd
	}
	const defaultVersion = "" // the embedded etcd, or the one in ETCD_DRILL_ETCD

	// A snapshot from `etcdctl snapshot save` ends with a SHA-256 hash, which `etcdutl snapshot restore` verifies.
	DescribeTable("is restored from a survivor's snapshot with the hash check, and has an intact keyspace and a fresh cluster ID",
		Label("via:snapshot", "issue:etcd#8169", "issue:etcd#11642", "issue:k3s#5693"),
		func(ctx SpecContext, members int, version string) {
			etcd := loseMajority(ctx, members, version)

			etcd.RestoreWithoutBump(etcd.Backup())

			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
			Expect(etcd.Report().Verdict.Tally.Unknown).To(BeNumerically(">", 0), "the fault should interrupt writes")
			plan := etcd.Finish().Plan
			Expect(plan.Commands).NotTo(ContainElement(ContainSubstring("--skip-hash-check")))
			Expect(plan.HashChecked).To(BeTrue())
			if report := etcd.Report(); report.Runtime.Name != "kube" { // there, etcdutl cannot be given other files
				Expect(report.Verdict.Claims).To(
					ContainElement(And(HaveField("Name", "hash-check"), HaveField("State", "proved"))),
					"etcdutl should have refused a wrong hash and a missing one")
			}
		},
		Entry("3 members lose 2", Label("size:3", "fault:kill", "smoke", "short", "kube"), 3, defaultVersion),
		Entry("5 members lose 3", Label("size:5", "containers"), 5, defaultVersion),
		Entry("7 members lose 4", Label("size:7", "nightly"), 7, defaultVersion),
		Entry("3 members of etcd 3.6 lose 2", Label("size:3", "version:3.6", "nightly"), 3, "3.6"),
		Entry("3 members of etcd 3.5 lose 2", Label("size:3", "version:3.5", "nightly"), 3, "3.5"),
	)

	// A copy of member/snap/db has no hash, so etcdutl restores it only with --skip-hash-check.
	DescribeTable("is restored from a survivor's database with --skip-hash-check, and has an intact keyspace and a fresh cluster ID",
		Label("via:db"),
		func(ctx SpecContext, members int) {
			etcd := loseMajority(ctx, members, defaultVersion)

			etcd.RestoreWithoutBump(etcd.CopyDB())

			Expect(etcd).To(HaveIntactKeyspace())
			Expect(etcd).To(HaveFreshClusterID())
			Expect(etcd.Report().Verdict.Tally.Unknown).To(BeNumerically(">", 0), "the fault should interrupt writes")
			plan := etcd.Finish().Plan
			Expect(plan.Commands).To(ContainElement(ContainSubstring("--skip-hash-check")))
			Expect(plan.HashChecked).To(BeFalse())
		},
		Entry("3 members lose 2", Label("size:3", "smoke", "short", "kube"), 3),
		Entry("5 members lose 3", Label("size:5", "nightly"), 5),
		Entry("7 members lose 4", Label("size:7", "nightly"), 7),
	)
})
