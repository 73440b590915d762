package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// startWithoutEnv starts a process with the given binary name and an empty environment, like env -i. It runs until it is killed.
func startWithoutEnv(t *testing.T, binary string, args ...string) (pid int, path string) {
	t.Helper()
	shell, err := exec.LookPath("sh")
	check(t, err)
	path = filepath.Join(t.TempDir(), binary)
	check(t, os.Symlink(shell, path))
	cmd := exec.Command(path, append([]string{"-c", "echo; read line"}, args...)...)
	cmd.Env = []string{}
	subprocess.SetProcessGroup(cmd)
	_, err = cmd.StdinPipe() // it stays open
	check(t, err)
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have been swept
		_ = cmd.Wait()
	})
	_, err = stdout.Read(make([]byte, 1)) // wait until it is running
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

// Sweep must not kill an etcd from a different run whose directory has the same prefix, an etcd that belongs to no run, or a process that
// only reads one of the run's files.
func TestSweepKillsEtcdWithoutEnvironment(t *testing.T) {
	rt := newRuntime(t)
	dir := t.TempDir()
	run := newRun(t, filepath.Join(dir, "ab"))
	other := newRun(t, filepath.Join(dir, "abc"))
	data := filepath.Join(run.WorkDir(), "disks", "m1", "data-restored")
	for _, c := range []struct {
		name   string
		binary string
		args   []string
		killed bool
	}{
		{"this run's etcd", "etcd", []string{"--data-dir", data}, true},
		{"this run's etcd, flag with =", "etcd", []string{"--data-dir=" + data}, true},
		{"another run's etcd", "etcd", []string{"--data-dir", filepath.Join(other.WorkDir(), "data")}, false},
		{"unrelated etcd", "etcd", []string{"--data-dir", filepath.Join(dir, "data")}, false},
		{"reader", "tail", []string{"-f", filepath.Join(data, "log")}, false},
	} {
		pid, path := startWithoutEnv(t, c.binary, c.args...)
		remaining, err := rt.Left(t.Context(), run.ID())
		check(t, err)
		removed, err := rt.Sweep(t.Context(), run.ID())
		check(t, err)
		if killed := !isRunning(pid, path); killed != c.killed || (removed == 1) != c.killed || (len(remaining) == 1) != c.killed {
			t.Errorf("%s: got killed %t, removed %d, listed %q, want killed %t", c.name, killed, removed, remaining, c.killed)
		}
	}
}
