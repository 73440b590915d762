//go:build integration && nightly

package drilltest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
)

// failedTest is a test that has failed.
type failedTest struct{ lastCleanup }

func (*failedTest) Failed() bool { return true }

func TestAMistakeInATestIsItsFailureAndTheReportsReason(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.Members = 1
	test := &failedTest{lastCleanup{TB: t}}
	etcd := drilltest.Start(test, spec)

	lines := failureOf(func() { etcd.Inject(faults.SlowNetwork(faults.All)) })
	g.Expect(lines).To(gomega.HaveExactElements(
		gomega.ContainSubstring("Spec.Fault"), gomega.HavePrefix("Next: "), gomega.HavePrefix("Report: ")))
	lines = failureOf(func() { etcd.Do("kil: m1") })
	g.Expect(lines[1]).To(gomega.And(gomega.HavePrefix("Next: "), gomega.ContainSubstring("kill")))

	test.last()
	path := strings.TrimPrefix(lines[len(lines)-1], "Report: ")
	g.Expect(os.ReadFile(filepath.Join(filepath.Dir(path), "report.json"))).To(gomega.ContainSubstring("kil: m1"))
}
