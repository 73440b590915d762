package engine

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
)

// targetsOf returns the members that are the targets of elementary steps.
func targetsOf(steps []scenario.Step) (names []string) {
	for _, step := range steps {
		names = append(names, step.Target...)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// only returns the part of the cluster that consists of the named members.
func (e *engine) only(names []string) *harness.Cluster {
	part := e.cluster
	for _, name := range phase.NamesOf(e.cluster) {
		if !slices.Contains(names, name) {
			part = part.Without(name)
		}
	}
	return part
}

// members returns the named members.
func (e *engine) members(names []string) []*harness.Member { return e.only(names).Members() }

// member returns a member that the state lists.
func (e *engine) member(name string) *harness.Member { return e.members([]string{name})[0] }
