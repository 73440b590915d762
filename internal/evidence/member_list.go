package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// MemberList is the member list that one member reported at some point of a run.
type MemberList struct {
	// When describes that point, for example "after the restart".
	When   string `json:"when"`
	Member string `json:"member"`
	// Expected follows from the acknowledged membership changes. Reported is sorted by ID.
	Expected []ledger.MemberSeat `json:"expected"`
	Reported []ledger.MemberSeat `json:"reported"`
}

// Differences returns the Mismatches, with texts that say when they were seen.
func (l MemberList) Differences() []verdict.Finding {
	findings := l.Mismatches()
	for i := range findings {
		findings[i].Text = l.When + ", " + findings[i].Text
	}
	return findings
}

// Mismatches returns a finding for each entry in which the reported list differs from the expected one, unless no list is expected.
func (l MemberList) Mismatches() (findings []verdict.Finding) {
	if len(l.Expected) == 0 {
		return nil
	}
	byID := func(a, b ledger.MemberSeat) int { return cmp.Compare(a.ID, b.ID) }
	planned := slices.SortedFunc(slices.Values(l.Expected), byID)
	report := func(kind verdict.Kind, code verdict.Code, problem string) {
		text := "the member list of " + l.Member + " " + problem
		findings = append(findings, verdict.Finding{Kind: kind, Code: code, Outcome: verdict.Damaged, Member: l.Member, Text: text})
	}
	ledger.MergeJoin(planned, l.Reported, byID, func(want, got *ledger.MemberSeat) {
		switch {
		case got == nil:
			report(verdict.Missing, "", "is missing planned member "+describeMember(*want))
		case want == nil:
			report(verdict.Stray, "", "contains unexpected member "+describeMember(*got))
		case got.Learner && !want.Learner:
			report(verdict.Changed, verdict.CodeListedAsLearner, "has "+describeMember(*got)+" as a learner instead of a voting member")
		case !got.Learner && want.Learner:
			report(verdict.Changed, "", "has "+describeMember(*got)+" as a voting member instead of a learner")
		case got.Name != want.Name || !slices.Equal(got.PeerURLs, want.PeerURLs):
			var code verdict.Code
			if got.Name == "" {
				code = verdict.CodeListedNameless
			}
			report(verdict.Changed, code, "has "+describeMember(*got)+" instead of the planned "+describeMember(*want))
		}
	})
	return findings
}

// describeMember formats an entry of a member list as "ID (name, peer URLs)".
func describeMember(m ledger.MemberSeat) string {
	return fmt.Sprintf("%s (%s, %s)", m.ID, cmp.Or(m.Name, "not started yet"), strings.Join(m.PeerURLs, " "))
}
