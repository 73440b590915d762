//go:build integration && nightly

package drilltest_test

import (
	"os"
	"regexp"
	"testing"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
)

func TestAnInterruptedSpecRemovesItsCluster(t *testing.T) {
	for focus, line := range map[string]string{
		"waits with a context":    "step 1, wait",
		"waits without a context": "step 1, wait",
		"runs without a context":  "running the workload",
	} {
		s := startUserSuite(t, focus)
		s.g.Eventually(s.Out).Should(gbytes.Say(line))
		s.Interrupt()
		s.end(1)
		s.g.Expect(s.failure().Message).To(gomega.ContainSubstring("Interrupted by User"))
	}
}

func TestWeStepAsideForASpecsOwnFailure(t *testing.T) {
	s := startUserSuite(t, "fails between steps", quiet)
	timeline := regexp.MustCompile(`Timeline >>\n.*FAILED.*\n +etcd-drill: (.*)\n +Report: (.*)\n +<< Timeline`).FindStringSubmatch(s.end(1))
	s.g.Expect(timeline).To(gomega.HaveLen(3))
	s.g.Expect(timeline[1]).To(gomega.Equal("the test ended the run after step 1 (writes: 1)"))
	s.g.Expect(os.ReadFile(timeline[2])).To(gomega.And(
		gomega.ContainSubstring("for its own reason"), gomega.Not(gomega.ContainSubstring("less busy"))))
}
