//go:build integration

package main

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow/schedule"
)

// The second rehearsal needs less time to fill its cluster than the first for its checks, so it has to wait.
func TestRehearsalsOverlapOnlyOutsideTheirRecoveries(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	r, _ := scenarioCommand(t, nil, "--runtime", "process", "--out", t.TempDir(), "--quiet", "--keys", "100", "--workers", "4")
	batch := &drillBatch{flags: &r.drillFlags, specs: []spec.Spec{r.spec, r.spec}}
	g.Expect(batch.prepare(t.Context())).To(gomega.Succeed())
	defer batch.close() //nolint:errcheck // a close error does not affect the test
	readyAt, canOverlap := batch.readyEvent()
	g.Expect(canOverlap).To(gomega.BeTrue())
	o := schedule.Overlap[finishedDrill]{Count: 2, Limit: 2, Run: batch.runOne, ReadyAt: readyAt}
	o.RunsAlone = func(int) bool { return false }
	o.HasRoom = func(context.Context, []int) bool { return true }

	reports, err := batch.runAll(t.Context(), o.InOrder(t.Context(), batch.console))

	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(reports).To(gomega.HaveExactElements(gomega.HaveField("Number", 1), gomega.HaveField("Number", 2)))
	g.Expect(reports).To(gomega.HaveEach(gomega.HaveField("Result()", report.Passed)))
	at := func(number int, name artifacts.EventName) time.Time {
		events, err := artifacts.ReadEvents(artifacts.Folder(reports[number-1].Folder).Events())
		g.Expect(err).NotTo(gomega.HaveOccurred())
		return events[slices.IndexFunc(events, func(e artifacts.Event) bool { return e.Name == name })].At
	}
	g.Expect([]time.Time{
		at(1, artifacts.EventWritten), at(2, artifacts.EventOpened), at(1, artifacts.EventClosed), at(2, artifacts.EventSignalled),
	}).To(gomega.Satisfy(func(times []time.Time) bool { return slices.IsSortedFunc(times, time.Time.Compare) }))
}
