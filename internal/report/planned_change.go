package report

import (
	"slices"
	"strings"
)

// The questions that replace those about a recovery.
const (
	questionWorks = "Would it work?"
	questionGap   = "Longest write gap?"
)

// isPlannedChange reports whether the run is a scenario that changes the members' builds or flags, and that needed no recovery.
func (r Report) isPlannedChange() bool {
	s := r.Scenario
	return s != nil && len(s.Recoveries()) == 0 && r.RTO.SignalAt.IsZero() && slices.ContainsFunc(s.Steps, ScenarioStep.changesInstallation)
}

// changesInstallation reports whether the step changes builds or flags. A report stores its steps only as text.
func (step ScenarioStep) changesInstallation() bool {
	verb, options, _ := strings.Cut(step.Text, ":")
	return verb == "upgrade" || verb == "downgrade" || verb == "restart" && strings.Contains(options, "etcd-flag")
}

// isPlannedRestart reports whether the member is down only because a step restarts it gracefully.
func (c MemberChange) isPlannedRestart() bool {
	return slices.Contains([]string{"upgrade", "downgrade", "restart"}, c.faultLabel())
}

// reworded adapts a text that assumes a recovery to a planned change.
func (r Report) reworded(text string) string {
	if !r.isPlannedChange() {
		return text
	}
	return strings.NewReplacer(
		"the recovered cluster", "the cluster",
		"this recovery method", "this change",
		"were recovered", "were kept",
		"before a recovery was complete", "before its end",
	).Replace(text)
}
