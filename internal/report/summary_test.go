package report_test

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestSummaryResult(t *testing.T) {
	missed := report.EvaluateTargets(intactDrill(), goals(1, 0, 0))
	noVerdict := abortedDrill()
	for _, c := range []struct {
		drills []report.Report
		want   report.Result
	}{
		{nil, report.NoVerdict},
		{[]report.Report{intactDrill(), lossyDrill()}, report.Passed},
		{[]report.Report{intactDrill(), noVerdict}, report.NoVerdict},
		{[]report.Report{noVerdict, missed}, report.Failed},
	} {
		if got := report.NewSummary(c.drills, 0, report.Leftovers{}).Result(); got != c.want {
			t.Errorf("%d drills: got %s, want %s", len(c.drills), got, c.want)
		}
	}
}

func TestSummaryOutcome(t *testing.T) {
	inconclusive := abortedDrill()
	damaged := damagedDrill()
	for _, c := range []struct {
		drills []report.Report
		want   verdict.Outcome
	}{
		{nil, verdict.Inconclusive},
		{[]report.Report{intactDrill(), lossyDrill()}, verdict.Intact},
		{[]report.Report{intactDrill(), inconclusive}, verdict.Inconclusive},
		{[]report.Report{inconclusive, damaged, intactDrill()}, verdict.Damaged},
	} {
		if got := report.NewSummary(c.drills, time.Second, report.Leftovers{}).Outcome(); got != c.want {
			t.Errorf("%d drills: got %s, want %s", len(c.drills), got, c.want)
		}
	}
}
