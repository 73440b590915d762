package spec

import "github.com/etcd-drill/etcd-drill/recovery"

// MeasuresFailover reports whether a spec is a rehearsal that is expected to keep quorum while the workload writes. Such a rehearsal
// measures what its clients experience, and its RTO applies to the longest gap in writes.
func MeasuresFailover(s Spec) bool {
	keepsQuorum := !s.Lose.CostsQuorum(s.Members) || s.FaultTraits().Bearable
	keepsRunning := s.Route == recovery.RouteRestart || s.Route == recovery.RouteReplace
	hasWriters := WorkflowOf(s) == Rehearsal && s.Workload != Idle
	return hasWriters && keepsQuorum && keepsRunning
}

// HuntsBugs reports whether the spec has a profile, as in the built-in suite, the hunt and the reproductions of their findings.
// Such a run looks for bugs in etcd, and spends no requests or time on figures that nobody has asked for.
func HuntsBugs(s Spec) bool { return s.Profile != "" }
