package report

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Result combines the outcome of a drill with its targets.
type Result string

// The results.
const (
	Passed    Result = "passed"   // intact, and every target met
	Failed    Result = "failed"   // damaged, or intact with a target missed
	NoVerdict Result = "unproved" // inconclusive, or intact with a target that was not measured
)

// Result combines the overall outcome of the drill with its targets. The measurements of a drill without a verdict on the data are
// unreliable, so a missed target fails it only if the miss is certain.
func (r Report) Result() Result {
	return WorstResult(append(mapSlice(Concerns(r), Concern.Result), VerificationResult(r), r.Job.Result())...)
}

// VerificationResult is Result without the concerns and the other steps of a backup job.
func VerificationResult(r Report) Result {
	if Outcome(r) == verdict.Inconclusive {
		if r.certainlyMissed() {
			return Failed
		}
		return NoVerdict
	}
	return WorstResult(append(mapSlice(r.Targets, Target.Result), ResultOf(verify.Overall(r.Verdict, Supplements(r))))...)
}

// ResultWithoutTargets returns the result that the drill would have without any targets and concerns.
func ResultWithoutTargets(r Report) Result {
	r.Targets = nil
	return WorstResult(VerificationResult(r), r.Job.Result())
}

// certainlyMissed reports whether a target was missed regardless of what a complete drill would have shown: the recovery had already taken
// too long or lost too much when the drill was aborted, a step has missed its expectation, or the backup is too old.
func (r Report) certainlyMissed() bool {
	return slices.ContainsFunc(r.Targets, func(t Target) bool {
		isLowerBound := t.AtLeast || t.Name == TargetRTO && r.RTO.AtLeast > 0
		isCertain := isLowerBound || t.Name == TargetExpect || LimitsBackupAge(r, t.Name)
		return t.Result() == Failed && isCertain
	})
}

// ResultOf returns the result that corresponds to an outcome.
func ResultOf(outcome verdict.Outcome) Result {
	switch outcome {
	case verdict.Intact:
		return Passed
	case verdict.Damaged:
		return Failed
	}
	return NoVerdict
}

// WorstResult returns the worst of the results. A failure is worse than no verdict, and an empty list has no verdict.
func WorstResult(results ...Result) Result {
	switch {
	case slices.Contains(results, Failed):
		return Failed
	case slices.Contains(results, NoVerdict), len(results) == 0:
		return NoVerdict
	}
	return Passed
}

// Outcome returns the outcome of the verdict. It is inconclusive if there is no verdict, or if an error aborted an otherwise intact drill.
func Outcome(r Report) verdict.Outcome {
	intactButAborted := r.Verdict.Outcome == verdict.Intact && r.Failure != ""
	if r.Verdict.Outcome == "" || intactButAborted {
		return verdict.Inconclusive
	}
	return r.Verdict.Outcome
}

// Explanation returns the explanation of a failed recovery, or nil if the findings must speak for themselves.
func Explanation(r Report) *verdict.Explanation {
	if Outcome(WithoutInconsistency(r)) != verdict.Damaged {
		return nil
	}
	return r.Verdict.Explanation
}

// WithoutInconsistency returns a copy of the report without the finding that the running cluster is inconsistent, so that its outcome
// describes the backup alone.
func WithoutInconsistency(r Report) Report {
	r.Verdict = verify.WithoutInconsistency(r.Verdict)
	return r
}

// mapSlice returns the result of convert for each value.
func mapSlice[T, U any](values []T, convert func(T) U) []U {
	var converted []U
	for _, value := range values {
		converted = append(converted, convert(value))
	}
	return converted
}
