package render_test

import (
	"io"
	"regexp"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestClusterIDLineClaimsOnlyWhatWasObserved(t *testing.T) {
	withClaim := func(name, state string) func(*report.Report) {
		return func(r *report.Report) {
			others := slices.DeleteFunc(r.Verdict.Claims, func(c verdict.Claim) bool { return c.Name == name })
			r.Verdict.Claims = append(others, verdict.Claim{Name: name, State: state})
		}
	}
	const newID = "new       2 (was 1); "
	for name, test := range map[string]struct {
		change func(*report.Report)
		want   string
	}{
		"snapshot": {func(*report.Report) {}, newID + "old member fenced off; snapshot hash checked"},
		"no trial": {func(r *report.Report) { r.Verdict.Checks = nil }, newID + "old member fenced off; snapshot hash valid"},
		"waived": {
			func(r *report.Report) { r.Verdict.Checks[0].State = verdict.Waived }, newID + "old member fenced off; snapshot hash valid",
		},
		"own backup": {func(r *report.Report) { r.Plan.SavedBy = "save.sh" }, newID + "old member fenced off; snapshot hash valid"},
		"db copy":    {func(r *report.Report) { r.Plan.HashChecked = false }, newID + "old member fenced off; hash check skipped"},
		"runbook":    {func(r *report.Report) { r.Runbook = &evidence.ExternalRecovery{} }, newID + "old member fenced off"},
		"one member": {
			func(r *report.Report) { r.Fence.SizeOne = true }, newID + "old member would still serve clients if it ran; snapshot hash checked",
		},
		"not tested":  {func(r *report.Report) { r.Fence = nil }, newID + "fencing not tested; snapshot hash checked"},
		"unfenced":    {withClaim("fence", verdict.Disproved), newID + "old member not fenced off; snapshot hash checked"},
		"no evidence": {withClaim("fence", "not proved"), newID + "fencing inconclusive; snapshot hash checked"},
		"wrong ID":    {withClaim("identity", verdict.Disproved), newID + "identity check failed; old member fenced off; snapshot hash checked"},
		"restart":     {func(r *report.Report) { r.Identity.NewCluster, r.Plan, r.Fence = 1, nil, nil }, "same      1"},
		"no recovery": {func(r *report.Report) { r.Identity.NewCluster = 0 }, ""},
		"second restore": {
			func(r *report.Report) {
				r.Verdict.Findings = []verdict.Finding{{Kind: verdict.StaleID, Outcome: verdict.Damaged}}
			},
			"observed  2; reuses IDs of an earlier cluster; old member fenced off; snapshot hash checked",
		},
		"check of a file": {func(r *report.Report) {
			r.Backup, r.Fence, r.Identity.OldCluster = &report.Backup{}, nil, 0
			withClaim("identity", verdict.Proved)(r)
		}, "new       2; snapshot hash checked"},
		"backup without members": {func(r *report.Report) {
			r.Backup, r.Fence, r.Identity.OldCluster = &report.Backup{}, nil, 0
			withClaim("identity", verdict.Assumed)(r)
		}, "observed  2; snapshot hash checked"},
		"cluster of one with its old ID": {func(r *report.Report) {
			r.Backup, r.Fence, r.Identity.OldCluster = &report.Backup{}, nil, 0
			r.Runbook = &evidence.ExternalRecovery{Members: []evidence.MemberStatus{{Name: "m1", InBackup: true}}}
			withClaim("identity", verdict.Proved)(r)
		}, "observed  2"},
		"check of a cluster": {func(r *report.Report) { r.Backup, r.Fence = &report.Backup{}, nil }, newID + "snapshot hash checked"},
	} {
		r := intactDrill()
		r.Identity.OldCluster = 1
		r.Identity.NewCluster = 2
		r.Verdict.Checks = []verdict.Result{{Check: verdict.CheckHashCheck, State: verdict.Passed}}
		test.change(&r)
		text := rendered(t, func(w io.Writer) error { return render.WriteText(w, r, render.Style{}) })
		got := ""
		if match := regexp.MustCompile(`(?m)^Cluster ID: +(.*)$`).FindStringSubmatch(text); match != nil {
			got = match[1]
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
