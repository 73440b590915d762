package matchers_test

import (
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// measuredRun has recovered in 3 seconds, and has lost 20 writes.
func measuredRun() drill.Report {
	result := restoredRun()
	result.RTO = report.RTO{Complete: true, Total: 3 * time.Second}
	result.RTO.Parts = []report.Part{{Name: report.PartRestore, Duration: result.RTO.Total}}
	result.Verdict.Loss.Writes = 20
	return result
}

func TestTargetMatchersDecideOnlyFromAMeasurement(t *testing.T) {
	for _, c := range []struct {
		name       string
		change     func(*drill.Report)
		time, loss string // as in TestEachRestoreMatcherJudgesItsOwnEvidence
	}{
		{"at the limits", func(*drill.Report) {}, "", ""},
		{"slow", func(r *drill.Report) { r.RTO.Total = 4 * time.Second }, "within 3s, but it took 4s.\n  restore", ""},
		{"lossy", func(r *drill.Report) { r.Verdict.Loss.Writes++ }, "", "at most 20 acknowledged writes, but it lost 21"},
		{"unfinished and slow", func(r *drill.Report) { r.RTO = report.RTO{AtLeast: time.Minute} }, "it took at least 1m0s", ""},
		{"unfinished", func(r *drill.Report) { r.RTO = report.RTO{AtLeast: time.Second} }, "cannot tell", ""},
		{"uncounted", func(r *drill.Report) { r.Verdict.Loss = verdict.Loss{Unknown: "unread"} }, "", "cannot tell"},
		{"empty", func(r *drill.Report) { *r = drill.Report{} }, "cannot tell", "cannot tell"},
		{"application without a loss", func(r *drill.Report) {
			r.Verdict = drill.Verdict{Outcome: drill.Intact, Witness: verdict.ByApplication, Compared: verdict.Compared{Members: 1}}
		}, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			result := measuredRun()
			c.change(&result)
			requireJudgment(t, matchers.HaveRecoveredWithin(3*time.Second), result, c.time)
			requireJudgment(t, matchers.HaveLostAtMost(20), result, c.loss)
		})
	}
}

func TestTargetMatchersRefuseAMisuse(t *testing.T) {
	g := gomega.NewWithT(t)
	g.Expect(matchers.HaveRecoveredWithin(0).Match(measuredRun())).Error().To(gomega.HaveOccurred())
	g.Expect(matchers.HaveLostAtMost(-1).Match(measuredRun())).Error().To(gomega.HaveOccurred())
	g.Expect(matchers.HaveLostAtMost(20).Match(measuredRun().Verdict)).Error().To(gomega.HaveOccurred())
	var failure string
	gomega.NewGomega(func(text string, _ ...int) { failure = text }).Eventually(measuredRun()).Should(matchers.HaveLostAtMost(20))
	if !strings.Contains(failure, "cannot be polled") {
		t.Errorf("got the failure %q, want a refusal to be polled", failure)
	}
}
