package process

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// The test kills only the wrapper script, as the kernel does when the harness dies.
func TestSweepKillsChildOfWrapper(t *testing.T) {
	run := harness.NewRunID() // unique, because other tests on this machine also sweep
	rt := newRuntime(t)
	name := subprocess.Name(run, "m1")
	wrapper := exec.Command("sh", "-c", "sleep 1000 & echo $!; wait")
	wrapper.Env = append(os.Environ(), subprocess.NameVariable+"="+name)
	subprocess.SetProcessGroup(wrapper)
	stdout, err := wrapper.StdoutPipe()
	check(t, err)
	check(t, wrapper.Start())
	line, err := bufio.NewReader(stdout).ReadString('\n')
	check(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	check(t, err)
	defer subprocess.SignalGroup(wrapper.Process.Pid, syscall.SIGKILL) //nolint:errcheck // it may have been swept
	check(t, wrapper.Process.Kill())
	_ = wrapper.Wait() // it was killed
	// A process has no environment while it is in execve.
	check(t, await.Until(t.Context(), await.Condition{Name: "the child to become sleep"}, func(context.Context) error {
		dir := "/proc/" + strconv.Itoa(pid)
		if args, _ := os.ReadFile(dir + "/cmdline"); !strings.HasPrefix(string(args), "sleep") {
			return errors.New("it is still the shell")
		}
		if env, _ := os.ReadFile(dir + "/environ"); len(env) == 0 {
			return errors.New("it has no environment yet")
		}
		return nil
	}))

	remaining, err := rt.Left(t.Context(), run)
	check(t, err)
	if len(remaining) != 1 || !strings.Contains(remaining[0], " "+strconv.Itoa(pid)+" ") {
		t.Errorf("got %q, want the wrapper's child", remaining)
	}
	removed, err := rt.Sweep(t.Context(), run)
	check(t, err)
	if removed != 1 || isRunning(pid, "sleep") {
		t.Errorf("Sweep killed %d processes, want 1 (child still running: %t)", removed, isRunning(pid, "sleep"))
	}
}
