package verify

import (
	"slices"
	"strings"
)

// Risk is a kind of finding that the user has accepted. Such a finding is reported, but does not affect the outcome, so the run goes on.
// A finding that ends a run cannot be accepted, because the rest of the run would be untested.
type Risk struct {
	Kind Kind `json:"kind"`
	// Text is a part of the finding's text, or empty.
	Text   string `json:"text,omitempty"`
	Reason string `json:"reason"`
	Link   string `json:"link,omitempty"`
}

// Risks are the accepted risks of a run.
type Risks []Risk

// Accept returns the finding as a known one, if it is a failure and one of the risks matches it.
func (risks Risks) Accept(f Finding) (_ AcceptedFinding, isAccepted bool) {
	i := slices.IndexFunc(risks, func(r Risk) bool { return r.Kind == f.Kind && strings.Contains(f.Text, r.Text) })
	if i < 0 || f.Outcome != Damaged {
		return AcceptedFinding{}, false
	}
	return AcceptedFinding{Kind: f.Kind, Text: f.Text, Reason: risks[i].Reason, Link: risks[i].Link}, true
}

// AcceptedFinding is the first finding of a run that a Risk has matched.
type AcceptedFinding struct {
	Kind   Kind   `json:"kind"`
	Text   string `json:"text"`
	Reason string `json:"reason"`
	Link   string `json:"link,omitempty"`
}

// withKnown returns the list with those of the further findings that have matched a different risk.
func withKnown(list []AcceptedFinding, more ...AcceptedFinding) []AcceptedFinding {
	for _, f := range more {
		if !slices.ContainsFunc(list, func(other AcceptedFinding) bool { return other.Kind == f.Kind && other.Reason == f.Reason }) {
			list = append(slices.Clip(list), f)
		}
	}
	return list
}

// ConcernsKeys reports whether a finding of the kind can mean that keys were lost or changed.
func ConcernsKeys(kind Kind) bool {
	return IsDataKind(kind) || slices.Contains([]Kind{Lost, Outdated, NotRestored, Foreign, BadSource}, kind)
}

// AcceptableKinds returns the kinds of a verdict's failures if all of them are flaws of a recovery procedure that keeps the keys, and if
// the run can go on after them. Otherwise, it returns nil.
func AcceptableKinds(v Verdict) (kinds []Kind) {
	for _, f := range v.Findings {
		hasEndedRun := v.Explanation.Is(ConditionOwnCode) && f.Kind != StaleID && f.Kind != AcceptsCorrupt
		switch {
		case f.Outcome != Damaged, slices.Contains(kinds, f.Kind):
		case hasEndedRun || !slices.Contains([]Kind{AcceptsCorrupt, StaleID, Rewound, LostLeases, LostUsers, Unprotected}, f.Kind):
			return nil
		default:
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}
