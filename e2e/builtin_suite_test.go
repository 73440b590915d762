//go:build e2e

package e2e

import (
	"os"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
)

// scenarios/builtin_suite_test.go runs every file that needs only one build.
var _ = Describe("the built-in suite", Label("nightly"), func() {
	It("runs one of its files with etcd's assertions", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--scenario", "builtin/first-snapshot.yaml")
		p.expectExit(ctx, 0)
		p.expectNothingLeft(ctx)
		Expect(p.report().Scenario.File).To(Equal("builtin/first-snapshot.yaml"))
		Expect(string(must(os.ReadFile(artifacts.Folder(p.out).EtcdLog("m1"))))).To(ContainSubstring("verification of persisted state"))
		Expect(p.report().Clients.Ordinary).To(BeNil())
	})

	It("sees why etcd 3.5 refuses to start, which an assertion would hide", func(ctx SpecContext) {
		processUser().run("rehearse", "--scenario", "builtin/refusals.yaml", "--etcd", "3.5").expectExit(ctx, 0)
	})

	It("passes an upgrade in place", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--scenario", "builtin/upgrade/in-place.yaml", "--etcd", "3.6,3.7")
		p.expectExit(ctx, 0)
		p.expectNothingLeft(ctx)
		Expect(p.report().Scenario.Builds).To(HaveLen(2))
	})
})
