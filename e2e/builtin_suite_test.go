package e2e

import (
	"cmp"
	"io/fs"
	"os"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// scenarios/builtin_suite_test.go runs every file that needs only one build.
var _ = Describe("the built-in suite", Label("etcd", "scenario"), func() {
	It("runs one of its files with etcd's assertions", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--scenario", "builtin/first-snapshot.yaml")
		p.expectExit(ctx, 0)
		p.expectNothingLeft(ctx)
		Expect(p.report().Scenario.File).To(Equal("builtin/first-snapshot.yaml"))
		Expect(string(must(os.ReadFile(artifacts.Folder(p.out).EtcdLog("m1"))))).To(ContainSubstring("verification of persisted state"))
		Expect(p.report().Clients.Ordinary).To(BeNil())
	})

	// Next to other specs, the files run one at a time, which can take longer than specTimeout.
	DescribeTable("passes its files for upgrades", Label("full"), Serial, func(ctx SpecContext, turn int, builds string) {
		takeTurns(turn, 2)
		p := processUser().run("rehearse", "--scenario", "builtin/upgrade", "--etcd", builds, "-w", "json")
		p.expectExit(ctx, 0)
		p.expectNothingLeft(ctx)
		results := summaryOf(p).Drills
		Expect(must(fs.ReadDir(builtin.UpgradeFiles(), "."))).To(HaveLen(len(results)))
		for _, result := range results {
			Expect(result.Scenario.Builds).To(HaveLen(2), result.Scenario.File)
		}
		enablesDowngrade := HaveField("Actions", ContainElement(ContainSubstring("downgrade enable")))
		Expect(results).To(ContainElement(HaveField("Scenario.Steps", ContainElement(enablesDowngrade))))
	},
		Entry("from 3.5 to 3.6", 0, "3.5,3.6"),
		Entry("from 3.6 to 3.7", 1, "3.6,3.7"),
	)

	It("passes an upgrade from a release with known watch bugs", Label("full"), Serial, func(ctx SpecContext) {
		old := cmp.Or(os.Getenv(envOldEtcd), "3.5.7") // it has the same ones as Debian's 3.4.23
		processUser().run("rehearse", "--scenario", "builtin/upgrade/in-place.yaml", "--etcd", old+",3.5").expectExit(ctx, 0)
	})
})
