package process

import (
	"bufio"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// TestSweepEndsWhatAWrapperHasLeft kills a wrapper around a program, as the system does when the harness has died.
func TestSweepEndsWhatAWrapperHasLeft(t *testing.T) {
	run := harness.NewRunID() // another test on this machine sweeps its own
	rt, name := newRuntime(t), subprocess.Name(run, "m1")
	wrapper := exec.Command("sh", "-c", "sleep 1000 & echo $!; wait")
	wrapper.Env = append(os.Environ(), subprocess.NameVariable+"="+name)
	subprocess.OwnGroup(wrapper)
	said, err := wrapper.StdoutPipe()
	check(t, err)
	check(t, wrapper.Start())
	line, err := bufio.NewReader(said).ReadString('\n')
	check(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	check(t, err)
	defer subprocess.SignalGroup(wrapper.Process.Pid, 9) //nolint:errcheck // it may have been swept
	check(t, wrapper.Process.Kill())
	_ = wrapper.Wait() // it was killed

	left, err := rt.Left(t.Context(), run)
	check(t, err)
	if len(left) != 1 || !strings.Contains(left[0], " "+strconv.Itoa(pid)+" ") {
		t.Errorf("what the wrapper has left is not seen: %q", left)
	}
	removed, err := rt.Sweep(t.Context(), run)
	check(t, err)
	if removed != 1 || runs(pid, "sleep") {
		t.Errorf("the sweep ended %d processes; the one that the wrapper has left runs: %t", removed, runs(pid, "sleep"))
	}
}
