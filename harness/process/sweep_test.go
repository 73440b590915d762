package process

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// sleeper starts a process that has nothing to do with any run, under this name.
func sleeper(t *testing.T, name string) (pid int) {
	t.Helper()
	cmd := exec.Command("sleep", "1000")
	cmd.Args[0] = name
	subprocess.OwnGroup(cmd)
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have been swept
		_ = cmd.Wait()
	})
	// Linux shows the arguments of a process a moment after its start.
	check(t, await.Until(t.Context(), await.Condition{Name: "its name", Interval: time.Millisecond}, func(context.Context) error {
		if !runs(cmd.Process.Pid, name) {
			return errors.New("it has none")
		}
		return nil
	}))
	return cmd.Process.Pid
}

// runs tells whether a process has this number and this first argument. One that has ended and was not waited for has none.
func runs(pid int, name string) bool {
	found, err := process.NewProcess(int32(pid))
	if err != nil {
		return false
	}
	args, err := found.CmdlineSlice()
	return err == nil && len(args) > 0 && args[0] == name
}

func TestSweepEndsTheProcessesOfOneRun(t *testing.T) {
	const run = "0badf00d"
	rt, ours, others := newRuntime(t), subprocess.Name(run, "m1"), subprocess.Name("feedf00d", "m1")
	pid, other := sleeper(t, ours), sleeper(t, others)
	traces, err := rt.Traces(t.Context())
	check(t, err)
	if !slices.ContainsFunc(traces, func(trace harness.Trace) bool { return trace.RunID == run && time.Since(trace.Made) < time.Minute }) {
		t.Errorf("run %s is not among %+v", run, traces)
	}
	removed, err := rt.Sweep(t.Context(), run)
	check(t, err)
	if removed != 1 || runs(pid, ours) || !runs(other, others) {
		t.Errorf("the sweep ended %d processes; alive are the run's: %t, another's: %t", removed, runs(pid, ours), runs(other, others))
	}
	for _, odd := range []string{"", "../0badcafe", "a=b"} {
		if _, err := rt.Sweep(t.Context(), odd); err == nil {
			t.Errorf("%q is taken for a run", odd)
		}
	}
}

func newRuntime(t *testing.T) *Runtime {
	t.Helper()
	return New(Config{CacheDir: t.TempDir()})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
