package scenario

import (
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// RolloutWarnings describes the preconditions of etcd's guides that a step breaks, and the members whose build or flags it leaves unchanged
// because of a fault. s is the state before the step, and elementary is the result of Expand.
func (s *State) RolloutWarnings(step Step, elementary []Step, hasAuth bool) (warnings []string) {
	if !step.ChangesInstallation() {
		return nil
	}
	var changed []string
	for _, part := range elementary {
		changed = append(changed, part.Target...)
	}
	for _, m := range s.members {
		switch isChanged := slices.Contains(changed, m.name); {
		case isChanged && step.Verb == Upgrade && s.rollout.builds != nil:
			target := s.rollout.builds[m.nextBuild(Upgrade)].Version
			for _, name := range s.Members() {
				for _, unmet := range UnmetPreconditions(s.VersionOf(name), target, hasAuth) {
					warnings = append(warnings, unmet.String())
				}
			}
		case !isChanged && s.isListed(m.name, step.Target) && s.lacksBuild(m, step.Verb) == nil:
			unfit := s.unfitToRestart(m)
			if unfit == nil {
				continue
			}
			reason := problem.Of(unfit).Or(unfit.Error()).Problem
			warnings = append(warnings, fmt.Sprintf("%q skips %s, which %s. To include it, heal it first", step.String(), m.name, reason))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(warnings)))
}

// isListed reports whether a target selects a member, whatever its role.
func (s *State) isListed(name string, target Target) bool {
	selects := func(word string) bool { return word == name || slices.Contains(s.zones[word], name) }
	return target.isAll() || slices.ContainsFunc(target, selects)
}
