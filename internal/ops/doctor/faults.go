package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// Selection is the runtime that a drill would use.
type Selection struct {
	Runtime string
	// Why explains the selection if it is due to the drill's faults. Otherwise it is empty.
	Why string
}

// Select opens the runtime that cfg selects, as a drill does, and closes it again. If that runtime does not meet cfg.Needs, the error wraps
// harness.ErrUnsupported.
func Select(ctx context.Context, cfg host.Config) (_ Selection, err error) {
	runtime, err := host.Open(ctx, cfg)
	if err != nil {
		return Selection{}, err
	}
	defer func() { err = errors.Join(err, runtime.Close()) }()
	abilities, err := runtime.Abilities(ctx)
	if err != nil {
		return Selection{}, err
	}
	selection := Selection{Runtime: runtime.Name()}
	if runtime.ForNeeds {
		selection.Why = runtime.Why
	}
	return selection, cfg.Needs(abilities)
}

// faultGroup lists the faults that have the same requirement.
type faultGroup struct {
	check string
	names []string
}

// faultGroups returns the faults that not every runtime on this machine can inject. Kubernetes nodes are not this machine's concern.
func faultGroups() []faultGroup {
	var groups []faultGroup
	for _, requirement := range []struct {
		check     string
		appliesTo func(faults.Traits) bool
	}{
		{check: "partitions", appliesTo: func(t faults.Traits) bool { return t.Partitions }},
		{check: "packet loss", appliesTo: func(t faults.Traits) bool { return t.Loss > 0 }},
		{check: "network latency", appliesTo: func(t faults.Traits) bool { return t.SlowNetwork }},
		{check: "disk faults", appliesTo: func(t faults.Traits) bool { return t.FaultyDisks }},
	} {
		group := faultGroup{check: requirement.check}
		for _, name := range faults.Names() {
			if requirement.appliesTo(spec.Spec{Fault: name, Lose: faults.All}.FaultTraits()) {
				group.names = append(group.names, name)
			}
		}
		groups = append(groups, group)
	}
	return groups
}

// faultFindings returns a finding for each group of faults, with the runtime that a drill would use for it.
func faultFindings(ctx context.Context, cfg host.Config) (findings []Finding) {
	for _, group := range faultGroups() {
		names := strings.Join(group.names, ", ")
		cfg.Needs = spec.Needs(spec.Spec{Fault: strings.Join(group.names, ","), Lose: faults.All})
		selection, err := Select(ctx, cfg)
		finding := Finding{What: group.check, State: Yes, Detail: "runtime " + selection.Runtime, Impact: "tests can inject " + names}
		switch {
		case errors.Is(err, harness.ErrUnsupported):
			finding = Finding{What: group.check, State: No, Detail: oneLine(err), Impact: "tests cannot inject " + names}
		case err != nil:
			finding = Finding{What: group.check, State: Unknown, Detail: oneLine(err), Impact: fmt.Sprintf("tests with %s may not start", names)}
		case selection.Why != "":
			finding.Detail = "runtime " + selection.Why
		}
		findings = append(findings, finding)
	}
	return findings
}
