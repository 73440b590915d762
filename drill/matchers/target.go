package matchers

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/onsi/gomega/types"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// HaveRecoveredWithin succeeds if no recovery has taken longer than limit, as the flag --rto decides. It matches a drill.Report, or a
// *drilltest.Cluster after a recovery. In the final report of a workload that needed no recovery, it limits the longest gap in writes.
//
// It returns an error if the time was not measured, or if limit is not positive.
func HaveRecoveredWithin(limit time.Duration) types.GomegaMatcher {
	return targetMatcher{
		name:       "HaveRecoveredWithin",
		target:     report.TargetRTO,
		goals:      report.Goals{RTO: &limit},
		claim:      "to have recovered within " + limit.String(),
		invalid:    "a limit above 0",
		unmeasured: "Match after Restore, or after Heal has restored quorum. For a failover, match Finish's report, with the workload.",
		explain:    explainTime,
	}
}

// HaveLostAtMost succeeds if no recovery has lost more than the given number of acknowledged writes, as the flag --max-lost decides. It
// matches a drill.Report, or a *drilltest.Cluster after a restore.
//
// It returns an error if the lost writes cannot be counted, or if writes is negative.
func HaveLostAtMost(writes int) types.GomegaMatcher {
	return targetMatcher{
		name:       "HaveLostAtMost",
		target:     report.TargetMaxLost,
		goals:      report.Goals{MaxLost: new(int64(writes))},
		claim:      "to have lost at most " + human.Plural(writes, "acknowledged write"),
		invalid:    "a limit of 0 or more",
		unmeasured: "Match after Restore, or match Finish's report. docs/go.md says when the writes of your own client can be counted.",
		explain:    explainLoss,
	}
}

// targetMatcher matches a run that meets its only goal.
type targetMatcher struct {
	name   string
	target string
	goals  report.Goals
	claim  string

	invalid    string // what the goal must be
	unmeasured string // the remedy if there is no measurement
	// explain describes a measurement. Its problem is a clause about the cluster, and its next step applies to a miss.
	explain func(drill.Report, report.Target) message
}

func (m targetMatcher) evaluate(result drill.Report) report.Target {
	targets := report.EvaluateTargets(result, m.goals).Targets
	return targets[slices.IndexFunc(targets, func(t report.Target) bool { return t.Name == m.target })]
}

// Match implements types.GomegaMatcher.
func (m targetMatcher) Match(actual any) (bool, error) {
	if isPolled() {
		return false, refusePolling(m.name, "Use Expect. Restore and Heal return only when the recovery has been measured.")
	}
	if m.goals.Check() != nil {
		return false, fmt.Errorf("%s expects %s", m.name, m.invalid)
	}
	result, ok := reportOf(actual)
	if !ok {
		return false, wrongType(m.name, "a *drilltest.Cluster or a drill.Report", actual)
	}
	target := m.evaluate(result)
	if target.Result() == report.NoVerdict {
		return false, message{
			problem:  m.name + " cannot tell, because it has no measurement.",
			evidence: []string{"unknown    " + target.Unmeasured},
			next:     m.unmeasured,
			folder:   result.Folder,
		}.asError()
	}
	return target.Met, nil
}

// FailureMessage implements types.GomegaMatcher.
func (m targetMatcher) FailureMessage(actual any) string { return m.message(actual, m.claim).String() }

// NegatedFailureMessage implements types.GomegaMatcher.
func (m targetMatcher) NegatedFailureMessage(actual any) string {
	failure := m.message(actual, "not "+m.claim)
	failure.next = "Check that the test causes the loss or the delay that it expects."
	return failure.String()
}

func (m targetMatcher) message(actual any, claim string) message {
	result, _ := reportOf(actual)
	failure := message{problem: "that was not measured"}
	if target := m.evaluate(result); target.Measured != nil {
		failure = m.explain(result, target)
	}
	failure.problem = fmt.Sprintf("Expected the cluster %s, but %s.", claim, failure.problem)
	failure.folder = result.Folder
	return failure
}

// explainTime describes the slowest recovery or the longest gap.
func explainTime(result drill.Report, target report.Target) message {
	took := time.Duration(*target.Measured).Round(time.Millisecond).String()
	if target.AtLeast {
		took = "at least " + took
	}
	if report.TimesGap(result) {
		return message{problem: "its longest gap in writes was " + took, next: "Find the gap in the report's timeline, or raise the limit."}
	}
	m := message{problem: "it took " + took, next: "Shorten the longest part of the recovery, or raise the limit."}
	for _, part := range result.RTO.Parts {
		m.evidence = append(m.evidence, fmt.Sprintf("%-14s %s", part.Name, part.Duration.Round(time.Millisecond)))
		if part.Name == report.PartFirstWrite { // it ends the recovery time
			break
		}
	}
	return m
}

// explainLoss describes the largest loss, and that of each recovery.
func explainLoss(result drill.Report, target report.Target) message {
	m := message{
		problem: fmt.Sprintf("it lost %d", *target.Measured),
		next:    "Take the backup later, or raise the limit.",
	}
	if target.AtLeast {
		m.problem = fmt.Sprintf("it lost at least %d", *target.Measured)
	}
	if result.Scenario != nil && result.Verdict.Witness.HasLedger() {
		m.next += ` The workload keeps writing, unless you call Do("writes: pause") before the backup.`
	}
	if result.Scenario == nil {
		m.evidence = []string{lossLine(result.Verdict.Loss.Writes, result.Verdict.RestorePoint, "")}
		return m
	}
	for i, step := range result.Scenario.Steps {
		if r := step.Recovery; r != nil && r.Loss != nil {
			m.evidence = append(m.evidence, lossLine(r.Loss.Writes, r.RestorePoint, report.StepPosition(i+1, step)))
		}
	}
	return m
}

func lossLine(writes, restorePoint int64, position string) string {
	line := fmt.Sprintf("lost       %s after revision %d, in %s", human.Plural(writes, "write"), restorePoint, position)
	return strings.TrimSuffix(line, ", in ")
}
