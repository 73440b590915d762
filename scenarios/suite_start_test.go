package scenarios_test

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/linked"
)

// startWorkload starts a cluster and its workload, for a spec that breaks and recovers it step by step. Each of etcdArgs has the form
// --NAME=VALUE. It skips the spec if the runtime cannot inject Spec.Fault.
func startWorkload(ctx SpecContext, spec drill.Spec, etcdArgs ...string) *drilltest.Cluster {
	GinkgoHelper()
	if spec.Fault != "" {
		skipUnlessSupported(ctx, must(faults.Parse(spec.Fault, faults.All)))
	}
	etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), completed(withFault(spec), etcdArgs...))
	etcd.StartWorkload()
	return etcd
}

// withFault fills in the fault that a valid spec needs, even if steps replace it.
func withFault(spec drill.Spec) drill.Spec {
	spec.Fault = cmp.Or(spec.Fault, "kill")
	spec.Lose = cmp.Or(spec.Lose, faults.All)
	if fault, err := spec.ParseFault(); err == nil && fault.Traits().NeedsTLS { // the drill reports an invalid fault
		spec.TLS = true
	}
	return spec
}

// startCluster is like startWorkload, but the spec writes its own keys.
func startCluster(ctx SpecContext, members int) *drilltest.Cluster {
	GinkgoHelper()
	return startClusterFor(ctx, faults.Kill(faults.All), members)
}

// startClusterFor is like startCluster, but prepares the members for a fault. It skips the spec if the runtime cannot inject that fault.
func startClusterFor(ctx SpecContext, fault faults.Fault, members int, etcdArgs ...string) *drilltest.Cluster {
	GinkgoHelper()
	skipOnKubernetes()
	skipUnlessSupported(ctx, fault)
	spec := withFault(drill.Spec{Members: members, Fault: fault.Name(), Lose: fault.Target()})
	return drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), completed(spec, etcdArgs...))
}

// openDrill opens a drill whose phases the spec runs itself, and closes it when the spec ends.
func openDrill(ctx SpecContext, spec drill.Spec, etcdArgs ...string) *drill.Drill {
	GinkgoHelper()
	return drilltest.Open(drilltest.WithContext(ctx, GinkgoTB()), completed(spec, etcdArgs...))
}

// runDrill runs a complete drill, and expects it to end without an error. The caller checks the verdict.
func runDrill(ctx SpecContext, spec drill.Spec) drill.Report {
	GinkgoHelper()
	report := drilltest.Run(drilltest.WithContext(ctx, anyVerdictTB{GinkgoTB()}), spec)
	Expect(report.Failure).To(BeEmpty())
	return report
}

// anyVerdictTB only logs the report of a drill that did not pass, because some scenarios expect that.
type anyVerdictTB struct{ *GinkgoTBWrapper }

func (t anyVerdictTB) Error(args ...any) { t.Log(args...) }

// completed fills in the workload size, the seed, the etcd versions from the running spec's labels, and the flags for etcd.
func completed(spec drill.Spec, etcdArgs ...string) drill.Spec {
	for _, arg := range etcdArgs {
		spec.EtcdFlags = strings.TrimSpace(spec.EtcdFlags + " " + strings.TrimPrefix(arg, "--"))
	}
	return withVersions(withDefaults(spec, seed()))
}

// options returns the options of a new run, for the few specs that need options which drilltest does not set. Its directory is removed
// unless the spec fails.
func options() drill.Options {
	id := harness.NewRunID()
	dir := filepath.Join(suite.drills(), id)
	AddReportEntry(runEntry, dir, ReportEntryVisibilityFailureOrVerbose)
	DeferCleanup(func() {
		if !CurrentSpecReport().Failed() {
			Expect(os.RemoveAll(dir)).To(Succeed())
		}
	})
	return drill.Options{
		Runtime:  suite.runtime,
		Worker:   worker(),
		Embedded: linked.Etcd().Program,
		RunID:    id,
		Folder:   dir,
		StateDir: suite.state(),
		Keep:     drill.KeepFailed,
	}
}

// runEntry is the name of the report entry with which drilltest announces a run directory, which is named after its run ID.
const runEntry = "run directory"

// When a spec's drills have been closed, each is registered for the leak check, and its evidence is attached to a failed spec.
var _ = BeforeEach(func() {
	DeferCleanup(func() {
		spec := CurrentSpecReport()
		for _, entry := range spec.ReportEntries {
			if entry.Name != runEntry {
				continue
			}
			dir := entry.StringRepresentation()
			Expect(os.WriteFile(filepath.Join(suite.runs(), filepath.Base(dir)), nil, 0o600)).To(Succeed())
			if spec.Failed() {
				Expect(attachEvidence(dir)).To(Succeed())
			}
		}
	})
})
