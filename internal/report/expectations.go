package report

import (
	"fmt"
	"slices"
	"strings"
)

// A scenario's missed expectations are reported as one target, which allows none. A scenario that has missed none lacks that target.

// missedExpectations describes each step that has missed its expectation. The scenario may be nil.
func (s *Scenario) missedExpectations() (texts []string) {
	if s == nil {
		return nil
	}
	for i, step := range s.Steps {
		if step.Missed != "" {
			texts = append(texts, s.position(i)+": "+step.Missed)
		}
	}
	return texts
}

// position refers to the step with the given index.
func (s *Scenario) position(i int) string {
	return StepPosition(i+1, s.Steps[i])
}

// StepPosition identifies a step in messages. The first step has the number 1.
func StepPosition(number int, step ScenarioStep) string {
	if step.Line > 0 {
		return fmt.Sprintf("step %d (line %d, %s)", number, step.Line, step.Text)
	}
	return fmt.Sprintf("step %d (%s)", number, step.Text)
}

// StepKeyword returns the keyword of the step that a message's position refers to, or "" if there is none.
func StepKeyword(r Report, position string) string {
	if r.Scenario == nil {
		return ""
	}
	for i, step := range r.Scenario.Steps {
		if strings.Contains(position, r.Scenario.position(i)) {
			keyword, _, _ := strings.Cut(step.Text, ":")
			return keyword
		}
	}
	return ""
}

// expectationTargets returns the target for the scenario's missed expectations, if there are any.
func (r Report) expectationTargets() []Target {
	missed := r.Scenario.missedExpectations()
	if len(missed) == 0 {
		return nil
	}
	return []Target{r.evaluate(Target{Name: TargetExpect, Unit: unitSteps, Detail: strings.Join(missed, "; ")})}
}

// expectationAnswers returns the answer to "As expected?" if the scenario has missed an expectation.
func (r Report) expectationAnswers() []answer {
	missed := r.Scenario.missedExpectations()
	if len(missed) == 0 {
		return nil
	}
	return []answer{{Question: questionExpected, Short: "NO", Text: missed[0], Class: Failed, More: missed[1:]}}
}

// nextForExpectation returns the next step for the first expectation that was missed. There must be one.
func (s *Scenario) nextForExpectation() string {
	step := s.Steps[slices.IndexFunc(s.Steps, func(step ScenarioStep) bool { return step.Missed != "" })]
	switch {
	case strings.HasPrefix(step.Text, "start:"):
		return "Compare the steps with the table in docs/mistakes.md. Change the earlier steps, or expect the outcome that was observed."
	case strings.Contains(step.Text, "leader"):
		return "Check whether an earlier step has stopped or moved the leader. Change that step, or remove the expectation."
	case step.Text == "expect: writes":
		return `End the alarm or the fault first, with a step such as "request: alarm-disarm" or "heal: all", or remove the expectation.`
	}
	return "Change the earlier steps so that they have this effect, or remove the expectation."
}

// setTargets returns the targets that the user has set with flags or settings.
func (r Report) setTargets() []Target {
	return slices.DeleteFunc(slices.Clone(r.Targets), func(t Target) bool { return t.Name == TargetExpect })
}
