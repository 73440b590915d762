package scenario

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// RolloutWarnings describes the preconditions of etcd's guides that a step breaks. s is the state before the step, and elementary is the
// result of Expand.
func (s *State) RolloutWarnings(step Step, elementary []Step, hasAuth bool) (warnings []string) {
	if step.Verb != Upgrade || s.rollout.builds == nil {
		return nil
	}
	for _, m := range s.members {
		if !isTargetOf(elementary, m.name) {
			continue
		}
		target := s.rollout.builds[m.nextBuild(Upgrade)].Version
		for _, name := range s.Members() {
			for _, unmet := range UnmetPreconditions(s.VersionOf(name), target, hasAuth) {
				warnings = append(warnings, unmet.String())
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(warnings)))
}

// SkippedMembers describes each member whose build or flags a step leaves unchanged because of a fault, although its target lists it. Such
// a scenario has not tested what it says, so it has no verdict. The arguments are those of RolloutWarnings.
func (s *State) SkippedMembers(step Step, elementary []Step) (skips []string) {
	if !step.ChangesInstallation() {
		return nil
	}
	for _, m := range s.members {
		if isTargetOf(elementary, m.name) || !s.isListed(m.name, step.Target) || s.lacksBuild(m, step.Verb) != nil {
			continue
		}
		unfit := m.unfitToStart()
		if unfit == nil {
			unfit = s.unfitToRestart(m)
		}
		if unfit != nil {
			skips = append(skips, fmt.Sprintf("%q skips %s, which %s", step.String(), m.name, problem.Of(unfit).Or(unfit.Error()).Problem))
		}
	}
	return skips
}

// SkipRemedy is the remedy for SkippedMembers.
const SkipRemedy = "Heal or replace that member first, or list only the others in the step"

func isTargetOf(steps []Step, name string) bool {
	return slices.ContainsFunc(steps, func(step Step) bool { return slices.Contains(step.Target, name) })
}

// isListed reports whether a target selects a member, whatever its role.
func (s *State) isListed(name string, target Target) bool {
	selects := func(word string) bool { return word == name || slices.Contains(s.zones[word], name) }
	return target.isAll() || slices.ContainsFunc(target, selects)
}
