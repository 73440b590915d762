//go:build e2e && soak

package e2e

import (
	"os"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("a bug hunt that draws sequences", Label("soak"), func() {
	It("deletes the steps that a finding does not need", func(ctx SpecContext) {
		// The changed keys cause five kinds of findings. With a fifth of the time each, a busy machine reduces none of them completely.
		var entries string
		for _, kind := range []string{"changed", "phantom", "torn", "undeleted"} {
			entries += "- {kind: " + kind + ", from: 3.4.0, link: https://example.com/1, reason: The keys are renamed.}\n"
		}
		known := tempPath("known.yaml")
		Expect(os.WriteFile(known, []byte(entries), 0o600)).To(Succeed())

		shrunk := summaryOf(huntSequence(ctx, "--shrink", "--known", known)).Exploration.Findings[0].Shrunk
		Expect(*shrunk).To(And(HaveField("Steps", BeNumerically("<=", 3)), HaveField("Hits", shrunk.Runs), HaveField("Complete", true)))
		replayFinding(ctx, shrunk.Command)
	})
})
