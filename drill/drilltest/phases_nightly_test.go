//go:build integration && nightly

package drilltest_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/render"
)

// The test departs from its spec, which has a different fault and a different kind of backup.
func TestReportOfPhasesFollowsTheEvidence(t *testing.T) {
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	g, ctx := NewWithT(t), t.Context()
	spec := drill.DefaultSpec()
	spec.Members = 1
	spec.Lose = faults.All
	spec.Backup = drill.Before
	spec.Keys = 100
	spec.Workers = 4
	d := drilltest.Open(t, spec)
	old, err := d.Start(ctx)
	g.Expect(err).NotTo(HaveOccurred())
	load, err := d.StartLoad(ctx, old, drill.Mixed)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(load.AwaitFilled(ctx)).To(Succeed())
	var r drill.Recovery
	r.Outage, err = d.Inject(ctx, old, faults.Stop(faults.All))
	g.Expect(err).NotTo(HaveOccurred())
	r.Ledger, err = load.Stop(ctx)
	g.Expect(err).NotTo(HaveOccurred())
	r.Down, err = d.StopAll(ctx, r.Outage)
	g.Expect(err).NotTo(HaveOccurred())
	r.Source, err = d.CopyDB(ctx, r.Down, r.Outage)
	g.Expect(err).NotTo(HaveOccurred())
	foreign := r.Source
	foreign.Members = []ledger.MemberSeat{{ID: 1}}
	if _, err := d.Plan(foreign, r.Down, identity.FreshToken()); !errors.Is(err, drill.ErrUsage) {
		t.Errorf("a different cluster's backup without TLS: got %v, want a usage error", err)
	}
	r.Plan, err = d.Plan(r.Source, r.Down, identity.FreshToken())
	g.Expect(err).NotTo(HaveOccurred())
	r.Restored, err = d.Restore(ctx, r.Plan)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(d.Verify(ctx, r)).To(HaveField("Outcome", drill.Intact))

	shown := func() string {
		judged, err := artifacts.JudgeAgain(d.Folder())
		g.Expect(err).NotTo(HaveOccurred())
		var text strings.Builder
		g.Expect(render.WriteText(&text, judged.Report, render.Style{})).To(Succeed())
		return regexp.MustCompile(" +").ReplaceAllString(text.String(), " ")
	}
	g.Expect(shown()).To(And(
		HavePrefix("1 member, m1 "+r.Outage.Traits().Past+", restored from a database file\nPASSED\n"),
		ContainSubstring("keys on 1 of 1 members"),
		MatchRegexp(`How long\? [0-9.]+m?s from fault injection`),
		Not(ContainSubstring("fencing not tested")),
		Not(ContainSubstring("report.html")),
	))

	g.Expect(os.Remove(filepath.Join(d.Folder(), "events.jsonl"))).To(Succeed())
	g.Expect(shown()).To(ContainSubstring("How long? UNKNOWN the run did not record a recovery time"))
}
