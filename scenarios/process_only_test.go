package scenarios_test

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"

	"github.com/etcd-drill/etcd-drill/harness/host"
)

// Only the process runtime can run users' scripts, and inject disk faults and latency. The specs with these labels run in a separate suite;
// see .ci/suites.
const (
	needsProcesses   = "needs:processes"
	needsFaultyDisks = "needs:faulty-disks"
	needsLatency     = "needs:latency"
)

// A spec that needs the process runtime must not be skipped everywhere. It must have the label that selects it for that suite, and there
// it may be skipped only because this machine lacks the capability.
var _ = ReportAfterEach(func(ctx SpecContext, spec SpecReport) {
	reason := spec.Failure.Message
	if spec.State != types.SpecStateSkipped || reason == "" || suite.runtime.Runtime == nil { // a spec that is filtered out has no reason
		return
	}
	abilities := must(suite.runtime.Abilities(ctx))
	hasLabel := false
	for label, missing := range map[string]error{needsFaultyDisks: abilities.FaultyDisks, needsLatency: abilities.SlowNetwork} {
		labeled := slices.Contains(spec.Labels(), label)
		hasLabel = hasLabel || labeled
		if missing == nil || reason != missing.Error() {
			continue
		}
		if !labeled && !slices.Contains(spec.Labels(), "track-record") { // the track record always runs with the process runtime
			Fail("the spec needs the label " + label + ", or CI will never run it")
		}
		return
	}
	if hasLabel && suite.runtime.Name() == string(host.Process) {
		Fail("the spec was skipped, although this machine can inject its fault: " + reason)
	}
})
