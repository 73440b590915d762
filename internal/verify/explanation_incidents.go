package verify

import (
	"slices"
)

// uncountedWrites describes a loss of writes that Verdict.Loss does not count.
const uncountedWrites = "acknowledged writes were lost, but could not be counted"

// explainLostWrites explains a recovery that has lost writes which it had to keep, if no stored data differs.
func (v Verdict) explainLostWrites(isExternal bool) *Explanation {
	f, lost := v.failure(Lost)
	if _, differs := v.dataDifference(nil); differs || !lost {
		return nil
	}
	e := &Explanation{
		Condition:    ConditionLostWrites,
		Text:         "acknowledged writes were lost: " + f.Text,
		Consequences: []Kind{Lost, Missing, NoEvidence},
	}
	if isExternal {
		e.Next = "Check that etcd syncs its WAL, and that the recovery continues from the member with the newest data."
	}
	if v.Loss.Writes == 0 || f.Revision <= v.RestorePoint {
		e.Loss = uncountedWrites
	}
	return e
}

// checkToken is the next step if the members respond with an unexpected cluster ID.
const checkToken = "Check that the restore applies --initial-cluster-token, and that no other cluster runs at the members' addresses."

// explainNotServing explains a cluster that does not serve clients, if the run has recorded what it observed.
func explainNotServing(incidents []Incident) *Explanation {
	i := slices.IndexFunc(incidents, func(i Incident) bool { return i.Kind == IncidentNotServing && i.Text != "" && len(i.Findings) > 0 })
	if i < 0 {
		return nil
	}
	f := incidents[i].Findings[0]
	e := &Explanation{Condition: ConditionNotServing, Text: incidents[i].Text, Next: f.Do}
	switch f.Kind {
	case StaleID:
		e.Condition = ConditionReusedID
		e.Next = checkToken
	case WrongID:
		e.Condition = ConditionWrongID
		e.Next = checkToken
	}
	if f.Text == e.Text { // otherwise it has the error
		e.Consequences = []Kind{f.Kind}
	}
	return e
}
