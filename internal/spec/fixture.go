package spec

import (
	"slices"
	"strings"
)

// ForApplicationTest returns the spec of a cluster whose steps come from a test.
func ForApplicationTest(s Spec) Spec {
	s.caller = entryStart
	// Fault only lists the faults for which the members are started. These changes keep Check from judging the list as a disaster.
	names := slices.DeleteFunc(strings.Split(s.Fault, ","), func(name string) bool { return name == "lag" })
	if s.FaultTraits().Bearable || len(names) == 0 {
		names = append(names, "kill")
	}
	s.Fault = strings.Join(names, ",")
	return s
}

// WithWorkload adapts a result of ForApplicationTest to a test that starts the workload. It leaves other specs unchanged.
func WithWorkload(s Spec) Spec {
	if s.caller == entryStart {
		s.caller = entryStartWorkload
	}
	return s
}

// takesSteps reports whether the spec's steps come from a test.
func (s Spec) takesSteps() bool { return s.caller == entryStart || s.caller == entryStartWorkload }
