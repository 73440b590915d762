package drilltest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestStartRefusesWhatItCannotHonor(t *testing.T) {
	state := t.TempDir()
	t.Setenv("ETCD_DRILL_STATE_DIR", state)
	spec := drill.DefaultSpec()
	spec.History = "learner"
	requireFailure(t, "Spec.History", func() { drilltest.Start(&fatalRecorder{TB: t}, spec) })
	if left := value(os.ReadDir(state)); len(left) > 0 {
		t.Errorf("got the run records %v, want none", left)
	}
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
