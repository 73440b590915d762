//go:build e2e && soak

package e2e

import (
	"cmp"
	"io/fs"
	"os"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

var _ = Describe("the built-in suite", Label("soak"), func() {
	// Next to other specs, the files run one at a time, which can take longer than specTimeout.
	DescribeTable("passes its files for upgrades", Serial, func(ctx SpecContext, builds string) {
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
		Entry("from 3.5 to 3.6", "3.5,3.6"),
		Entry("from 3.6 to 3.7", "3.6,3.7"),
	)

	It("passes an upgrade from a release with known watch bugs", Serial, func(ctx SpecContext) {
		old := cmp.Or(os.Getenv(envOldEtcd), "3.5.7") // it has the same ones as Debian's 3.4.23
		processUser().run("rehearse", "--scenario", "builtin/upgrade/in-place.yaml", "--etcd", old+",3.5").expectExit(ctx, 0)
	})
})
