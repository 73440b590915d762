package verify

import (
	"fmt"
	"strings"
)

// Use is how the cluster was used beside the load.
type Use struct {
	Done []string `json:"done"` // what was checked, in a few words each
	// Undone says what could not be checked, and why; empty if nothing.
	Undone   string      `json:"undone,omitempty"`
	Breaches []Violation `json:"breaches,omitempty"`
}

// And returns both uses as one.
func (u Use) And(v Use) *Use {
	return &Use{
		Done: append(u.Done, v.Done...), Undone: strings.TrimSpace(u.Undone + " " + v.Undone), Breaches: append(u.Breaches, v.Breaches...),
	}
}

func (j *judge) checkUse() {
	if j.ev.Use == nil {
		return
	}
	for _, b := range j.ev.Use.Breaches {
		j.notes.damaged(claimClients, Finding{Kind: b.Kind, Member: b.Member, Revision: b.Revision}, "%s", b.Text)
	}
	if j.ev.Use.Undone != "" {
		j.notes.doubted(claimClients, Finding{Kind: NoEvidence}, "not checked: %s", j.ev.Use.Undone)
	}
}

// Afterwards is a verdict on the use of a recovered cluster, after which all of its members were killed and started again.
type Afterwards struct{ Verdict }

// With returns the verdict on a recovery together with that on the use of the recovered cluster.
func (v Verdict) With(after Afterwards) Verdict {
	for _, f := range after.Findings {
		f.Text = "when the recovered cluster was used and killed: " + f.Text
		v.Findings = append(v.Findings, f)
	}
	v.Findings = v.Findings[:min(len(v.Findings), MaxFindings)]
	v.FindingCount += after.FindingCount
	claim := Claim{Name: claimUse, State: Proved, Text: fmt.Sprintf("%d writes acknowledged after the recovery; all members were killed, "+
		"started again, and have them", after.Tally.Acknowledged)}
	switch after.Outcome {
	case Damaged:
		v.Outcome, claim.State, claim.Text = Damaged, Disproved, "it failed when it was used, or after a kill of all members: see the findings"
	case Inconclusive:
		claim.State, claim.Text = LeftOut, "the crash test did not finish"
		if len(after.Findings) > 0 {
			claim.Text = after.Findings[0].Text
		}
		if v.Outcome == Intact {
			v.Outcome = Inconclusive
		}
	}
	v.Claims = append(v.Claims, claim)
	return v
}

// Unused returns the verdict on a recovery whose cluster was not used, for this reason.
func (v Verdict) Unused(reason string) Verdict {
	v.Claims = append(v.Claims, Claim{Name: claimUse, State: LeftOut, Text: reason})
	return v
}
