//go:build integration

package drilltest_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// outputRecorder records a test's output, and the errors that would fail it.
type outputRecorder struct {
	testing.TB
	output *gbytes.Buffer
}

func (r outputRecorder) Output() io.Writer { return io.MultiWriter(r.output, r.TB.Output()) }
func (r outputRecorder) Error(args ...any) { r.Log(args...) }

func singleMemberSpec() drill.Spec {
	spec := drill.DefaultSpec()
	spec.Members = 1
	spec.Keys = 20
	return spec
}

func TestSpecDisasterIsInjected(t *testing.T) {
	spec := singleMemberSpec()
	spec.Disaster = "all-wiped"
	spec.Runbook = "../../docs/examples/runbooks/restore.sh"
	NewWithT(t).Expect(drilltest.Run(t, spec).Outage).To(HaveField("Fault", "wipe"))
}

func TestSpecScenarioMissesItsTarget(t *testing.T) {
	g := NewWithT(t)
	spec := singleMemberSpec()
	spec.Workers = 2
	spec.Scenario = "members: 5\nmax-lost: 0\nsteps: [backup: a, writes: 20, kill: all, restore: a]"
	result := drilltest.Run(outputRecorder{TB: t, output: gbytes.NewBuffer()}, spec)
	g.Expect(result.Result()).To(Equal(report.Failed))
	g.Expect(result.Targets).To(ContainElement(And(HaveField("Name", "max-lost"), HaveField("Met", false))))
	g.Expect(os.ReadFile(filepath.Join(result.Folder, "report.html"))).
		To(And(ContainSubstring("Spec.Members"), ContainSubstring("Raise max-lost")))
}

func TestAFunctionThatWasNeverCalledHasNoVerdict(t *testing.T) {
	etcd := drilltest.Start(&fatalRecorder{TB: t}, singleMemberSpec())
	etcd.UseRestore(func(context.Context, drilltest.RestoreRequest) error { return nil })
	etcd.Backup()
	NewWithT(t).Expect(failureOf(func() { etcd.Finish() })).To(ContainElement(ContainSubstring("your restore function was not tested")))
}
