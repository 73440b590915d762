//go:build integration && nightly

package drilltest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"
)

func TestNoOtherFormOfRetryHidesAFailedCluster(t *testing.T) {
	t.Parallel()
	testLossySuites(t, "finish", "hidden", "once", "with a flaky cleanup")
}

func TestARerunRepeatsASharedClustersSpecsAfterAnyFailure(t *testing.T) {
	t.Parallel()
	testRerun(t, "finish")
	testRerun(t, "blamed")
}

func TestASkippedSpecsFailureFailsTheSuiteWithoutAbortingIt(t *testing.T) {
	t.Parallel()
	s := startUserSuite(t, "lossy alone .*")
	s.g.Expect(s.end(1)).To(gomega.And(gomega.ContainSubstring("was not tested"), gomega.Not(gomega.ContainSubstring("ABORTED"))))
}

func TestACallAfterTheCleanupDoesNotBlameFinish(t *testing.T) {
	t.Parallel()
	s := startUserSuite(t, "an outer AfterEach .*")
	s.end(1)
	s.g.Expect(s.failure().Message).To(gomega.ContainSubstring("the container that started it has ended"))
}

func TestACanceledStepNamesTheUsersFunctionAndLeavesTheMembers(t *testing.T) {
	t.Parallel()
	s := startUserSuite(t, "hangs in its own function")
	s.g.Expect(s.end(1)).To(gomega.ContainSubstring("the member's error: <nil>"))
	s.g.Expect(s.failure().Message).To(gomega.ContainSubstring("before your backup function had returned"))
}

func TestASpecWithItsOwnClusterCanBeRetried(t *testing.T) {
	t.Parallel()
	s := startUserSuite(t, "retries its own cluster", "-ginkgo.flake-attempts=2")
	s.g.Expect(s.end(0)).To(gomega.ContainSubstring("1 Flaked"))
}

func TestASharedClusterKeepsItsDirectoryAfterAnyFailure(t *testing.T) {
	t.Parallel()
	for _, focus := range []string{"continuing .*", "in the suite"} {
		s := startUserSuite(t, focus)
		s.end(1)
		s.g.Expect(filepath.Glob(filepath.Join(s.temp, "*", "*", "report.html"))).To(gomega.HaveLen(1))
	}
	s := startUserSuite(t, "continuing ends")
	s.end(0)
	s.g.Expect(os.ReadDir(s.temp)).To(gomega.BeEmpty())
}
