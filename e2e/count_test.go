//go:build e2e

package e2e

import (
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("rehearse --count", Label("nightly"), func() {
	It("keeps the data if only a target was missed", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--count", "2", "--recovery", "snapshot-before", "--keys", "300", "--max-lost", "0")
		p.expectExit(ctx, 1)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?m)^1 of 2 rehearsals in .*: 0 PASSED, 1 FAILED$`))
		Expect(filepath.Join(p.out, "1", "work")).To(BeADirectory())
	})

	It("continues while rehearsals pass", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--count", "2", "--recovery", "snapshot", "--keys", "300")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?m)^2 of 2 rehearsals in .*: 2 PASSED$`))
	})
})
