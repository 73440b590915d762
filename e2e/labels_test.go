//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("--label", Label("nightly"), func() {
	It("is stored with a run that passes without a restore", func(ctx SpecContext) {
		u := processUser()
		p := u.run("rehearse", "--members", "1", "--lose", "all", "--recovery", "restart", "--keys", "100", "--workers", "4",
			"--label", "ticket=1", "--label", "participants=Ana, Zoë", "--label", "ticket=2")
		p.expectExit(ctx, 0)
		Expect(p.report().Labels).To(Equal(map[string]string{"participants": "Ana, Zoë", "ticket": "2"}))
		for _, file := range []string{"report.html", "junit.xml"} {
			Expect(string(must(os.ReadFile(filepath.Join(p.out, file))))).To(ContainSubstring("Ana, Zoë"))
		}
		again := u.call("report", p.out)
		again.expectExit(ctx, 0)
		Expect(string(again.Out.Contents())).To(MatchRegexp(`(?s)\nPASSED\n.*participants=Ana, Zoë`))
	})
})
