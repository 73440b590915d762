package verify

import (
	"slices"
	"testing"
)

// byApplication turns a world into a run with an application, which has no ledger but does have an outage and a fencing check.
func byApplication() *world {
	w := newWorld(seeded(3), ordinary)
	w.ev.Witness = ByApplication
	w.entries = nil
	w.ev.Demands = Demands{QuorumLoss: true}
	w.ev.LastRevision = w.restorePoint() + 7
	w.ev.Canary.Dry = true
	w.ev.Canary.Revision = w.restorePoint()
	w.ev.Required = Required{}.With(CheckOutage, CheckBackup, CheckMembers, CheckIdentity, CheckFence, CheckCanary).
		For(w.ev.Canary.SeenBy, CheckMembers, CheckIdentity, CheckFence, CheckCanary)
	return w
}

func TestApplicationLossIsNeverReportedAsNone(t *testing.T) {
	v := judged(t, byApplication())
	if v.Outcome != Intact || v.Loss.Unknown == "" || v.Loss.Revisions != 7 {
		t.Errorf("got %s with the loss %+v and the findings %+v, want intact with an unknown loss of 7 revisions", v.Outcome, v.Loss, v.Findings)
	}
}

func TestRulesForAnApplication(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*Evidence)
		outcome Outcome
		kind    Kind
	}{
		"no quorum loss":    {func(ev *Evidence) { ev.Outage.QuorumLost = false }, Inconclusive, NoDisaster},
		"no fencing check":  {func(ev *Evidence) { ev.Fence = nil }, Inconclusive, NoEvidence},
		"no last revision":  {func(ev *Evidence) { ev.LastRevision = 0 }, Inconclusive, NoEvidence},
		"old member serves": {func(ev *Evidence) { ev.Fence.OldServed = true }, Damaged, Unfenced},
		"old cluster ID":    {func(ev *Evidence) { ev.Identity.OldCluster = ev.Identity.PlannedCluster }, Damaged, StaleID},
		"lower revision":    {func(ev *Evidence) { ev.Demands.NoLoss = true }, Damaged, Lost},
		"short replay":      {func(ev *Evidence) { ev.Demands.KeptThrough = ev.Source.RestorePoint + 1 }, Damaged, Lost},
		"rewound write":     {func(ev *Evidence) { ev.Canary.Revision-- }, Damaged, Dead},
		"reused revision":   {func(ev *Evidence) { ev.Canary.Dry = false }, Damaged, Dead},
	} {
		w := byApplication()
		c.change(&w.ev)
		v := judged(t, w)
		if v.Outcome != c.outcome || !slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Kind == c.kind }) {
			t.Errorf("%s: got %s with the findings %+v, want %s with %s", name, v.Outcome, v.Findings, c.outcome, c.kind)
		}
	}
}
