package verify

import (
	"slices"
	"strings"
	"testing"
)

func TestProbeWithoutSubjectsIsListedAndDoesNotCount(t *testing.T) {
	const probe = "leases granted before the outage"
	for want, done := range map[Outcome][]string{Intact: {"compaction"}, Inconclusive: nil} {
		ev := newWorld(seeded(1), ordinary).evidence()
		ev.Required = ev.Required.With(CheckProbes).For([]string{"m1"}, CheckProbes)
		ev.Use = Use{Done: done, Probed: []string{"m1"}}.And(Use{Inapplicable: []string{probe}})
		v, err := Judge(ev, Output{Scratch: inMemory})
		listed := slices.ContainsFunc(v.Checks, func(r Result) bool { return r.Subject == probe && r.State == Waived })
		if err != nil || v.Outcome != want || !listed {
			t.Errorf("got %s with %+v and error %v, want %s with a waived probe", v.Outcome, v.Checks, err, want)
		}
		claim := Verdict{Outcome: Intact}.With(Afterwards{Verdict: v}).Claims[0]
		if want == Intact && !strings.HasSuffix(claim.Text, "not applicable: "+probe) {
			t.Errorf("got claim %q, want it to list the probe", claim.Text)
		}
	}
}
