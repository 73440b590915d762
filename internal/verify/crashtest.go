package verify

import (
	"slices"
	"strings"
)

// Use holds the results of the probes that ran alongside the workload.
type Use struct {
	Done []string `json:"done"` // a short description of each probe that ran
	// Inapplicable lists the probes that found nothing to check.
	Inapplicable []string `json:"inapplicable,omitempty"`
	// Undone describes the probes that could not run, and why.
	Undone   string      `json:"undone,omitempty"`
	Breaches []Violation `json:"breaches,omitempty"`
	// Probed lists the members that the probes checked, and LoggedIn those on which the users' logins were checked. Both count only checks
	// before the members were killed, because a restart repairs a member's state in memory.
	Probed   []string `json:"probed,omitempty"`
	LoggedIn []string `json:"loggedIn,omitempty"`
}

// And returns the combined results of u and v.
func (u Use) And(v Use) *Use {
	return &Use{
		Done:         append(u.Done, v.Done...),
		Inapplicable: append(u.Inapplicable, v.Inapplicable...),
		Undone:       strings.Trim(u.Undone+"; "+v.Undone, "; "),
		Breaches:     append(u.Breaches, v.Breaches...),
		Probed:       append(u.Probed, v.Probed...),
		LoggedIn:     append(u.LoggedIn, v.LoggedIn...),
	}
}

// checkProbes records the violations that the probes found, and the probes that could not run.
func (j *judge) checkProbes() {
	if j.ev.Use == nil {
		return
	}
	j.reportViolations(j.ev.Use.Breaches)
	j.findings.pass(CheckProbes, "", int64(len(j.ev.Use.Done))) // the evidence of release 0.6.0 has no subjects for this check
	for _, member := range j.ev.Use.Probed {
		j.findings.pass(CheckProbes, member, int64(len(j.ev.Use.Done)))
	}
	for _, member := range j.ev.Use.LoggedIn {
		j.findings.pass(CheckLogins, member, 1)
	}
	if j.ev.Use.Undone != "" {
		j.findings.skip(CheckClients, Finding{Kind: NoEvidence}, "not checked: %s", j.ev.Use.Undone)
	}
}

// noSubjects waives a probe that found nothing to check. It cannot waive a required check, because that would hide missing evidence.
const noSubjects Waiver = "no-subjects"

// inapplicableResults returns a result for each probe that found nothing to check. u may be nil.
func (u *Use) inapplicableResults() (results []Result) {
	if u == nil {
		return nil
	}
	for _, probe := range u.Inapplicable {
		results = append(results,
			Result{Check: CheckProbes, Subject: probe, State: Waived, Waiver: noSubjects, Reason: "the probe found nothing to check"})
	}
	return results
}

// Afterwards is the verdict of a crash test, in which the recovered cluster is put under load, killed and restarted.
type Afterwards struct{ Verdict }

// With returns the recovery's verdict combined with the verdict of the crash test.
func (v Verdict) With(after Afterwards) Verdict {
	for _, f := range after.Findings {
		v.Findings = append(v.Findings, f.Around("in the crash test after the recovery: ", ""))
	}
	v.Findings = v.Findings[:min(len(v.Findings), MaxFindings)]
	v.FindingCount += after.FindingCount
	v.Hazards = slices.Concat(v.Hazards, after.Hazards)
	v.Known = withKnown(v.Known, after.Known...)
	v.Notes = slices.Concat(v.Notes, after.Notes)
	if v.Outcome != Damaged {
		v.Explanation = after.Explanation.during("in the crash test after the recovery")
		if v.Explanation.Is(ConditionLostWrites) { // v.Loss counts only what the recovery has lost
			v.Explanation.Loss = "acknowledged writes were lost in the crash test"
		}
	}
	claim := Claim{
		Name:  string(CheckCrashTest),
		State: Proved,
		Text: "the recovered cluster acknowledged " + plural(after.Tally.Acknowledged, "write") +
			" and lost none when all members were killed and restarted",
	}
	for _, r := range after.Checks {
		if r.Waiver == noSubjects {
			claim.Text += "; not applicable: " + r.Subject
		}
		if r.Waiver == EtcdNotTested && !slices.Contains(v.Checks, r) {
			v.Checks = append(slices.Clip(v.Checks), r)
		}
	}
	switch after.Outcome {
	case Damaged:
		v.Outcome = Damaged
		claim.State = Disproved
		claim.Text = "the cluster failed under load or after all members were killed; see the findings"
	case Inconclusive:
		claim.State = LeftOut
		claim.Text = "the crash test did not finish"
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

// Unused returns the verdict with a claim that the crash test was skipped for the given reason.
func (v Verdict) Unused(reason string) Verdict {
	v.Claims = append(v.Claims, Claim{Name: string(CheckCrashTest), State: LeftOut, Text: reason})
	return v
}
