package verify

import (
	"fmt"
	"slices"
)

// ExpectedSize is the number of voting members that an externally recovered cluster should have. It comes from the user, the backup or the
// cluster before the outage, never from the recovered cluster itself.
type ExpectedSize struct {
	Voters int `json:"voters"`
	// Required is set if a smaller cluster fails the run. Only evidence before format 11 lacks it, and then has a warning.
	Required bool `json:"required,omitempty"`
	// Waited describes how long the members had to join, as in "2m (--complete-within)". It is empty if the run did not wait.
	Waited string `json:"waited,omitempty"`
}

// Voters returns the number of voting members of the recovered cluster that are not known to be down or separate from it.
func (r ExternalRecovery) Voters() int {
	absent := slices.Concat(r.Missing, r.Elsewhere, r.Apart, r.StillOld)
	voters := 0
	for _, m := range r.Members {
		if m.Member != 0 && !m.Learner && !slices.Contains(absent, m.Name) {
			voters++
		}
	}
	return voters
}

// sizeCauses returns a finding if the recovered cluster has fewer voting members than expected.
func (r ExternalRecovery) sizeCauses() []Finding {
	if r.Size == nil || r.Voters() >= r.Size.Voters {
		return nil
	}
	text := fmt.Sprintf("%d of %s", r.Voters(), plural(r.Size.Voters, "member"))
	if r.Size.Waited != "" {
		text += " after " + r.Size.Waited
	}
	for _, m := range r.Members {
		if m.Learner {
			text += fmt.Sprintf("; %s is still a learner", m.Name)
		}
	}
	if !r.Size.Required {
		text = fmt.Sprintf("the cluster has fewer members than the backup lists (%s). "+
			"If the other members are running, they may have formed separate clusters", text)
		remedy := fmt.Sprintf("To treat this as a failure, use --members %d", r.Size.Voters)
		return []Finding{{Kind: Hazard, Outcome: Intact, Text: text, Do: remedy}}
	}
	remedy := "Make sure that every member joins the same cluster and is promoted. If the cluster is smaller on purpose, set --members."
	if r.Size.Waited != "" {
		remedy += " If the members need more time, raise the time limit."
	}
	return []Finding{{Kind: TooFewMembers, Outcome: Damaged, Text: "the cluster has " + text, Do: remedy}}
}

// expectedMembers returns the number of members that the claims count against.
func (j *judge) expectedMembers() int {
	if run := j.ev.Runbook; run != nil && run.Size != nil {
		return max(run.Size.Voters, j.ev.Members)
	}
	return j.ev.Members
}

// unreachableMembers returns the number of members that may be running but could not be read. That says nothing about their data. Evidence
// without an expected size was stored by a release that made no such distinction.
func (j *judge) unreachableMembers() int {
	if run := j.ev.Runbook; run != nil && run.Size != nil {
		return len(run.Unreached) + len(run.Refused)
	}
	return 0
}
