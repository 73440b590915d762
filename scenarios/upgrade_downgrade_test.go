package scenarios_test

import (
	"context"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness"
)

// A downgrade must be enabled while the newer cluster is still running. Without that, the backup can still be restored on etcd 3.5, which
// does not check the storage version, but a later upgrade can fail.
var _ = Describe("an older version", Label("etcd", "disaster:back-on-an-older-version", "nightly"), func() {
	DescribeTable("a snapshot saved while a downgrade is enabled starts on both versions, and the downgrade continues",
		Label("issue:k8s-snap#2795", "via:downgraded-snapshot", "size:1"),
		func(ctx SpecContext, restore string, mustCancel bool, wantMinor string) {
			etcd := startOnBuilds(ctx, 2, "3.6", "3.7")
			etcd.Do("upgrade: all")
			etcd.Do("downgrade: m2") // m1 keeps the downgrade from completing
			etcd.Do("kill: m2")
			Expect(etcd.Backup()).To(And(HaveField("StorageVersion", "3.6.0"), HaveField("DowngradeTo", "3.6.0")))
			etcd.Do("backup: {name: downgrading, from: m1}")
			etcd.Do("wipe: all")

			etcd.Do("restore: " + restore)
			Expect(etcd).To(HaveIntactKeyspace())
			status := statusReader(etcd)
			Expect(must(status(ctx)).Version).To(HavePrefix(wantMinor + "."))

			if mustCancel {
				cancelDowngrade(ctx, etcd)
			}
			Eventually(ctx, func() bool { return must(status(ctx)).DowngradeInfo.GetEnabled() }).Should(BeFalse())
			Eventually(ctx, status).Should(HaveField("StorageVersion", wantMinor+".0"))
		},
		Entry("3.7 on 3.6, where the downgrade completes", Label("version:3.7", "version:3.6"),
			"{name: downgrading, members: m1, etcd: original}", false, "3.6"),
		Entry("3.7 on 3.7, where it must be cancelled", Label("version:3.7"), "{name: downgrading, members: m1}", true, "3.7"),
	)

	DescribeTable("etcd 3.5 starts on a snapshot of any version, but a later upgrade to 3.6 fails on data from 3.7",
		Label("via:upgraded-after", "size:1"),
		func(ctx SpecContext, upgrades int, wantErr string) {
			skipOnKubernetes()
			spec := onBuilds(1, []string{"3.5", "3.6", "3.7"}[:max(upgrades, 1)+1]...)
			spec.Scenario = "steps:\n" + strings.Repeat("  - upgrade: m1\n", upgrades) + `
  - backup: last
  - kill: m1
  - restore: {name: last, etcd: original}
  - upgrade: m1`

			report := runDrill(ctx, spec)

			if wantErr == "" {
				Expect(report.Verdict).To(BeIntact())
				return
			}
			Expect(report.Verdict.Outcome).To(Equal(drill.Damaged))
			Expect(report.Scenario.NotRun).To(BeEmpty(), "the restore should pass")
			Expect(report.Verdict.Findings).To(ContainElement(HaveField("Text", ContainSubstring(wantErr))))
		},
		Entry("3.5 on 3.5", Label("version:3.5"), 0, ""),
		Entry("3.6 on 3.5", Label("version:3.6", "version:3.5"), 1, ""),
		Entry("3.7 on 3.5", Label("version:3.7", "version:3.5"), 2, `version "3.7.0" is not supported`),
	)
})

// storageOf returns a function that reads the first member's storage version.
func storageOf(cluster *harness.Cluster) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		found, err := status(ctx, cluster)
		return found.StorageVersion, err
	}
}
