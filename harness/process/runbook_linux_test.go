package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// withoutEnvironment starts a process of a program with this name, as a runbook does with env -i. It waits until it is killed.
func withoutEnvironment(t *testing.T, program string, args ...string) (pid int, path string) {
	t.Helper()
	shell, err := exec.LookPath("sh")
	check(t, err)
	path = filepath.Join(t.TempDir(), program)
	check(t, os.Symlink(shell, path))
	cmd := exec.Command(path, append([]string{"-c", "echo; read line"}, args...)...)
	cmd.Env = []string{}
	subprocess.OwnGroup(cmd)
	_, err = cmd.StdinPipe() // it stays open
	check(t, err)
	said, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have been swept
		_ = cmd.Wait()
	})
	_, err = said.Read(make([]byte, 1)) // it runs
	check(t, err)
	return cmd.Process.Pid, path
}

func newRun(t *testing.T, work string) *harness.Run {
	t.Helper()
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: work})
	check(t, err)
	t.Cleanup(func() { check(t, run.Close(false)) })
	return run
}

// TestSweepEndsEtcdsWithoutTheirEnvironment leaves alone an etcd of another run whose folder begins with the same letters, an etcd of
// nobody's run, and a program of the user that only reads a file of the run.
func TestSweepEndsEtcdsWithoutTheirEnvironment(t *testing.T) {
	rt, dir := newRuntime(t), t.TempDir()
	run, other := newRun(t, filepath.Join(dir, "ab")), newRun(t, filepath.Join(dir, "abc"))
	data := filepath.Join(run.WorkDir(), "disks", "m1", "data-restored")
	for _, c := range []struct {
		what, program string
		args          []string
		ended         bool
	}{
		{"etcd of the run", "etcd", []string{"--data-dir", data}, true},
		{"etcd of the run, flag with =", "etcd", []string{"--data-dir=" + data}, true},
		{"etcd of another run", "etcd", []string{"--data-dir", filepath.Join(other.WorkDir(), "data")}, false},
		{"etcd of no run", "etcd", []string{"--data-dir", filepath.Join(dir, "data")}, false},
		{"reader", "tail", []string{"-f", filepath.Join(data, "log")}, false},
	} {
		pid, path := withoutEnvironment(t, c.program, c.args...)
		left, err := rt.Left(t.Context(), run.ID())
		check(t, err)
		removed, err := rt.Sweep(t.Context(), run.ID())
		check(t, err)
		if ended := !runs(pid, path); ended != c.ended || (removed == 1) != c.ended || (len(left) == 1) != c.ended {
			t.Errorf("%s: ended: %t, removed %d, left %q", c.what, ended, removed, left)
		}
	}
}
