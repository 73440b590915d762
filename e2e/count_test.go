package e2e

import (
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("rehearse --count", Label("defects"), func() {
	It("stops at the first failed rehearsal and keeps its data", func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "DEFECT=member-ends")
		p := u.run("rehearse", "--count", "3", "--recovery", "snapshot", "--keys", "800", "--etcd", etcdWithDefects(ctx))
		p.expectExit(ctx, 1)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?m)^1 of 3 rehearsals in .*: 0 PASSED, 1 FAILED$`))
		Expect(filepath.Join(p.out, "1", "work")).To(BeADirectory())
		Expect(filepath.Join(p.out, "2")).NotTo(BeAnExistingFile())
	})

	It("keeps the data if only a target was missed", Label("full"), func(ctx SpecContext) {
		p := processUser().run("rehearse", "--count", "2", "--recovery", "snapshot-before", "--keys", "300", "--max-lost", "0")
		p.expectExit(ctx, 1)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?m)^1 of 2 rehearsals in .*: 0 PASSED, 1 FAILED$`))
		Expect(filepath.Join(p.out, "1", "work")).To(BeADirectory())
	})

	It("continues while rehearsals pass", Label("full"), func(ctx SpecContext) {
		p := processUser().run("rehearse", "--count", "2", "--recovery", "snapshot", "--keys", "300")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?m)^2 of 2 rehearsals in .*: 2 PASSED$`))
	})
})
