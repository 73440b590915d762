package observation

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/observe"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// judgeExpectations adds to the verdict on the data whether the test has done what the user expects. The error is ErrNoOutage if nothing
// has happened to a cluster whose data shows no failure.
func (o *Observation) judgeExpectations(result conclusion, out *report.Report) (err error) {
	var incidents []evidence.Incident
	var nothingHappened error
	switch restarted := o.restarted(result); {
	case o.config.RequireRestore && result.unchanged:
		incidents = append(incidents, noRestore("no member was restarted, added or removed"))
	case o.config.RequireRestore && !result.isRestored():
		incidents = append(incidents, noRestore("the cluster still has its old data"))
	case o.config.NoRestart && restarted != "":
		finding := evidence.ExitFinding("", "no restart is expected (--no-restart), but "+restarted, false)
		finding.Do = "Find the cause in the members' logs. If the operation has to restart them, remove --no-restart."
		incidents = append(incidents, evidence.Incident{Kind: evidence.IncidentMemberExited, Findings: []verdict.Finding{finding}})
	case !o.config.NoRestart && result.unchanged && out.Verdict.Outcome != verdict.Damaged:
		nothingHappened = problem.Next(ErrNoOutage, "If the test expects no restart, add --no-restart")
		incidents = append(incidents, untested(nothingHappened))
	}
	if o.keep.err != nil && out.Verdict.Outcome != verdict.Damaged {
		incidents = slices.Insert(incidents, 0, untested(fmt.Errorf("the last call of MustKeep failed: %w", o.keep.err)))
	}
	for _, incident := range incidents {
		if out.Verdict, err = o.record(incident); err != nil {
			break
		}
	}
	return errors.Join(nothingHappened, err)
}

// untested returns the incident for a test that has not done what a pass would claim.
func untested(reason error) evidence.Incident {
	finding := verdict.Finding{Kind: verdict.TooLittle, Outcome: verdict.Inconclusive, Text: reason.Error(), Parts: problem.Of(reason)}
	return evidence.Incident{Kind: evidence.IncidentUntested, Findings: []verdict.Finding{finding}}
}

// restarted describes the restart or the replacement of original members, or returns "" if the cluster has at most grown or shrunk.
func (o *Observation) restarted(result conclusion) string {
	if result.state.Replaced {
		return "the cluster was replaced"
	}
	before, after := observe.VoterIDs(o.oldCluster.List), observe.VoterIDs(result.state.Reference.List)
	// A removed member that hangs, or whose host is gone, has closed no connection.
	kept := slices.DeleteFunc(slices.Clone(result.stayedUp), func(id identity.MemberID) bool { return !slices.Contains(after, id) })
	if len(kept) >= min(len(before), len(after)) {
		return ""
	}
	var names []string
	for _, m := range o.oldCluster.List {
		if !m.IsLearner && !slices.Contains(kept, identity.MemberID(m.ID)) {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return "these members were stopped, restarted or replaced: " + strings.Join(names, ", ")
}
