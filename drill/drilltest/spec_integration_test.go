package drilltest_test

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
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
	etcdtest.SkipIfShort(t)
	spec := singleMemberSpec()
	spec.Disaster = "all-wiped"
	spec.Runbook = "../../docs/examples/runbooks/restore.sh"
	NewWithT(t).Expect(drilltest.Run(t, spec).Outage).To(HaveField("Fault", "wipe"))
}

func TestSpecScenarioMissesItsTarget(t *testing.T) {
	etcdtest.SkipIfShort(t)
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

func TestSpecWarningsOfStart(t *testing.T) {
	etcdtest.SkipIfShort(t)
	g := NewWithT(t)
	spec := singleMemberSpec()
	spec.Quiet = 1
	output := gbytes.NewBuffer()
	t.Run("without the workload", func(t *testing.T) { drilltest.Start(outputRecorder{TB: t, output: output}, spec) })
	g.Expect(string(output.Contents())).To(And(ContainSubstring("Spec.Quiet"), ContainSubstring("Spec.Keys")))
	g.Expect(output.Clear()).To(Succeed())
	t.Run("with the workload", func(t *testing.T) { drilltest.Start(outputRecorder{TB: t, output: output}, spec).StartWorkload() })
	g.Expect(string(output.Contents())).To(And(ContainSubstring("Warning: Spec.Quiet"), Not(ContainSubstring("Spec.Keys"))))
}

// The fixture module tests the effect on the go command, because its test binary links much faster.
func TestBinaryIsAnInputForTheTestCache(t *testing.T) {
	g := NewWithT(t)
	binary := value(os.Executable())
	log := filepath.Join(t.TempDir(), "testlog.txt")
	g.Expect(exec.CommandContext(t.Context(), binary, "-test.run=TestStartRefusesWhatItCannotHonor", "-test.testlogfile="+log).Run()).
		To(Succeed())
	g.Expect(string(value(os.ReadFile(log)))).To(MatchRegexp(`stat \Q%s\E(/\.\.)+\Q%s\E\n`, value(os.Getwd()), binary))
}

func TestAHealThatStartsNoMemberHasAWarning(t *testing.T) {
	etcdtest.SkipIfShort(t)
	output := gbytes.NewBuffer()
	etcd := drilltest.Start(outputRecorder{TB: t, output: output}, singleMemberSpec())
	etcd.Do("wipe: all")
	etcd.Do("heal: all")
	NewWithT(t).Expect(output).To(gbytes.Say(`warning: step 2 \(heal: all\): this step starts no member`))
}

func TestAFunctionThatWasNeverCalledHasNoVerdict(t *testing.T) {
	etcdtest.SkipIfShort(t)
	etcd := drilltest.Start(&fatalRecorder{TB: t}, singleMemberSpec())
	etcd.UseRestore(func(context.Context, drilltest.RestoreRequest) error { return nil })
	etcd.Backup()
	NewWithT(t).Expect(failureOf(func() { etcd.Finish() })).To(ContainElement(ContainSubstring("your restore function was not tested")))
}

func TestAMisspelledFlagIsNamed(t *testing.T) {
	etcdtest.SkipIfShort(t)
	spec := singleMemberSpec()
	spec.EtcdFlags = "snapshot-cont=5"
	lines := failureOf(func() { drilltest.Start(&fatalRecorder{TB: t}, spec) })
	NewWithT(t).Expect(lines).To(ContainElements(ContainSubstring("not defined: -snapshot-cont"), HavePrefix("Next: Correct the flag")))
}
