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
