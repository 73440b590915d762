package verify

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"
)

// State is the state of a Result.
type State int

// The states. A check has not run unless the evidence shows otherwise.
const (
	NotRun State = iota
	Passed
	Failed
	Waived
)

func stateNames() []string { return []string{"not-run", "passed", "failed", "waived"} }

// String returns the state's name in JSON.
func (s State) String() string { return stateNames()[s] }

// MarshalText implements encoding.TextMarshaler.
func (s State) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. An unknown name is NotRun.
func (s *State) UnmarshalText(text []byte) error {
	*s = State(max(slices.Index(stateNames(), string(text)), 0))
	return nil
}

// Result is the result of a required check for one subject.
type Result struct {
	Check   Check  `json:"check"`
	Subject string `json:"subject,omitempty"`
	State   State  `json:"state"`
	Count   int64  `json:"count,omitempty"`  // the number of items that were checked
	Waiver  Waiver `json:"waiver,omitempty"` // set if the state is Waived
	Reason  string `json:"reason,omitempty"` // why the check was waived or, if known, why it did not run
}

// observation is what the evidence shows about one check and subject. The zero value shows nothing.
type observation struct {
	count  int64
	failed bool
	cause  string // why the check is incomplete, regardless of count
	waiver Waiver // why it is incomplete for an accepted reason
}

// results returns the result for each of the requirement's subjects.
func (q Requirement) results(observe func(subject string) observation) []Result {
	subjects := q.Subjects
	if len(subjects) == 0 {
		subjects = []string{""}
	}
	var results []Result
	for _, subject := range subjects {
		results = append(results, q.result(subject, observe(subject)))
	}
	return results
}

// result decides the state of one subject. It is the only function that does.
func (q Requirement) result(subject string, seen observation) Result {
	r := Result{Check: q.Check, Subject: subject, Count: seen.count}
	required := max(q.Min, 1)
	waiver := cmp.Or(seen.waiver, q.WaivedFor[subject], q.Waived)
	switch {
	case seen.failed:
		r.State = Failed
	case seen.cause == "" && seen.waiver == "" && seen.count >= required:
		r.State = Passed
	case waiver.Text() != "":
		r.State = Waived
		r.Waiver = waiver
		r.Reason = waiver.Text()
	case seen.cause == "" && seen.count > 0:
		r.Reason = fmt.Sprintf("only %d of %d items were checked", seen.count, required)
	default:
		r.Reason = seen.cause
	}
	return r
}

// missingFinding returns the finding for a required check that did not run.
func (r Result) missingFinding() Finding {
	text := fmt.Sprintf("the required check %q did not run", CheckName(r.Check))
	if r.Subject != "" {
		text += " for " + r.Subject
	}
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	return Finding{Kind: NoEvidence, Outcome: Inconclusive, Text: text}
}

// withResults returns the verdict with further results. An intact verdict becomes inconclusive if one of them did not run. Any other
// verdict already has findings that explain why the run stopped short.
func (v Verdict) withResults(results []Result) Verdict {
	v.Checks = slices.Concat(v.Checks, results)
	if v.Outcome != Intact {
		return v
	}
	for _, r := range results {
		if r.State == NotRun && r.Check.stage() != supplementStage {
			v.Outcome = Inconclusive
			v.FindingCount++
			if len(v.Findings) < MaxFindings {
				v.Findings = append(slices.Clip(v.Findings), r.missingFinding())
			}
		}
	}
	return v
}

// conclude returns the verdict with a result for every required check that has none yet, and with its explanation. crashTest is nil if
// there was no crash test.
func (v Verdict) conclude(ev Evidence, crashTest *Verdict) Verdict {
	v = v.explained(ev)
	if !rulesOf(ev.Format).requiresChecks {
		return v
	}
	if v.Outcome == Intact && len(ev.Shortened) > 0 {
		v = v.withLost(ev.Shortened)
	}
	comparesMembers := ev.Required.Has(CheckMembers) || ev.Required.Has(CheckInterruptions) || ev.isDeclaredScenario()
	if v.Outcome == Intact && !comparesMembers {
		return v.prepend(Finding{Kind: NoEvidence, Outcome: Inconclusive, Text: "the evidence does not declare its required checks"})
	}
	var results []Result
	for _, q := range ev.Required {
		if slices.ContainsFunc(v.Checks, func(r Result) bool { return r.Check == q.Check }) {
			continue
		}
		results = append(results, q.results(func(subject string) observation {
			if q.Check == CheckCrashTest {
				return observeCrashTest(crashTest)
			}
			return ev.Supplements.observe(q.Check, subject)
		})...)
	}
	return v.withResults(results)
}

func observeCrashTest(crashTest *Verdict) observation {
	switch {
	case crashTest == nil:
		return observation{}
	case crashTest.Outcome == Intact:
		return observation{count: crashTest.Tally.Acknowledged}
	}
	return observation{failed: crashTest.Outcome == Damaged}
}

// SoFar returns the outcome of a run that is still in progress. It ignores that the crash test has yet to run.
func SoFar(v Verdict) Outcome {
	if len(v.Findings) == 1 && v.Findings[0] == (Result{Check: CheckCrashTest}).missingFinding() {
		return Intact
	}
	return v.Outcome
}

// LacksOnlyFence reports whether every check of the data has passed or was waived, except that the fencing check has yet to run.
func LacksOnlyFence(v Verdict) bool {
	isMissing := func(r Result) bool { return r.State == NotRun && r.Check.stage() == dataStage && r.Check != CheckFence }
	return v.Outcome == Inconclusive && !slices.ContainsFunc(v.Checks, isMissing)
}

// reopen reverses conclude for a verdict that has no crash test yet.
func (v Verdict) reopen() Verdict {
	if SoFar(v) != v.Outcome {
		v.Outcome = Intact
		v.Findings = nil
		v.FindingCount = 0
	}
	v.Checks = slices.DeleteFunc(slices.Clone(v.Checks), func(r Result) bool { return r.Check.stage() != dataStage })
	return v
}

// withLost returns the verdict for evidence that has lost the given parts since it was stored. A discrepancy in such evidence proves no
// fault, so only the inconclusive findings remain.
func (v Verdict) withLost(parts []string) Verdict {
	if len(parts) == 0 {
		return v
	}
	text := "the stored evidence is incomplete: all or part of " + english.WordSeries(parts, "and") + " is missing"
	v.Findings = slices.DeleteFunc(v.Findings, func(f Finding) bool { return f.Outcome != Inconclusive })
	v.Findings = v.Findings[:min(len(v.Findings), MaxFindings-1)]
	v.FindingCount = len(v.Findings)
	v.Outcome = Inconclusive
	v = v.prepend(Finding{Kind: NoEvidence, Outcome: Inconclusive, Text: text})
	for i, c := range v.Claims {
		if c.State == Disproved {
			v.Claims[i] = skippedClaim(Check(c.Name), text)
		}
	}
	for i, r := range v.Checks {
		if r.State == Failed {
			v.Checks[i] = Result{Check: r.Check, Subject: r.Subject, Reason: text}
		}
	}
	return v
}

// checkSubject is a check together with one of its subjects, or with "" for the whole cluster.
type checkSubject struct {
	check   Check
	subject string
}

// results returns the results of the checks that the comparison of the data covers.
func (j *judge) results() (results []Result) {
	for _, q := range j.ev.Required {
		if q.Check.stage() == dataStage {
			results = append(results, q.results(func(subject string) observation { return j.findings.observe(q, subject) })...)
		}
	}
	if j.ev.Outage.Exited {
		omitted := Required{}.With(CheckLeaderlessWatch).Waive(EtcdNotTested, CheckLeaderlessWatch)
		results = append(results, omitted[0].result("", observation{}))
	}
	return append(results, j.ev.Use.inapplicableResults()...)
}

// observe returns what was recorded for one of the requirement's subjects. A finding concerns every subject, unless it names one of them.
func (fs *findings) observe(q Requirement, subject string) observation {
	seen := fs.checked[checkSubject{check: q.Check, subject: subject}]
	if q.Waived != "" && seen.count == 0 {
		return seen // any findings belong to another check of the same claim
	}
	claim := q.Check.claim()
	for _, p := range fs.problems {
		if p.claim != claim || p.member != subject && slices.Contains(q.Subjects, p.member) {
			continue
		}
		seen.failed = seen.failed || p.failed
		if !p.failed {
			seen.cause = cmp.Or(seen.cause, p.text)
		}
	}
	if fs.knownIn[claim] != "" && seen.cause == "" {
		seen.waiver = AcceptedRisk
	}
	return seen
}

// reconcile returns the claims with a skipped claim for each required check that did not run, so that no claim says more than the results.
func reconcile(claims []Claim, results []Result) []Claim {
	for _, r := range results {
		if r.State != NotRun {
			continue
		}
		name := r.Check.claim()
		if r.Check.info().claim != nil {
			name = r.Check
		}
		skipped := skippedClaim(name, r.missingFinding().Text)
		switch i := slices.IndexFunc(claims, func(c Claim) bool { return c.Name == string(name) }); {
		case i < 0:
			claims = append(claims, skipped)
		case claims[i].State == Proved || claims[i].State == Sampled:
			claims[i] = skipped
		}
	}
	return claims
}
