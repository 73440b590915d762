package process

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// The threads of a process do not all stop at the same instant. The process spins on many threads, so that some of them are likely to be
// waiting for a CPU when SIGSTOP arrives.
func TestFreezeStopsEveryThread(t *testing.T) {
	spinner := exec.Command(os.Args[0])
	spinner.Env = append(os.Environ(), asSpinner+"=1", fmt.Sprintf("GOMAXPROCS=%d", spinnerThreads))
	subprocess.SetProcessGroup(spinner)
	check(t, spinner.Start())
	pid := spinner.Process.Pid
	defer func() {
		_ = subprocess.SignalGroup(pid, syscall.SIGKILL)
		_ = spinner.Wait() // it was killed
	}()
	until := func(name string, do func() error) {
		condition := await.Condition{Name: name, Interval: time.Millisecond}
		check(t, await.Until(t.Context(), condition, func(context.Context) error { return do() }))
	}
	until("the threads to start", func() error {
		if running := runningThreads(t, pid); len(running) < 3 {
			return fmt.Errorf("only %d threads are running", len(running))
		}
		return nil
	})
	for range 20 {
		check(t, subprocess.SignalGroup(pid, syscall.SIGSTOP))
		until("the process to stop", func() error { return subprocess.CheckStopped(pid) })
		if running := runningThreads(t, pid); len(running) > 0 {
			t.Errorf("threads %q are still running in a frozen process", running)
		}
		check(t, subprocess.SignalGroup(pid, syscall.SIGCONT))
		if err := subprocess.CheckStopped(pid); err == nil {
			t.Error("a thawed process is reported as stopped")
		}
	}
}

// runningThreads returns the IDs of the threads that are not stopped.
func runningThreads(t *testing.T, pid int) []string {
	t.Helper()
	stats, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	check(t, err)
	var running []string
	for _, path := range stats {
		text, err := os.ReadFile(path)
		check(t, err)
		if !bytes.Contains(text, []byte(") T ")) { // the format is "TID (NAME) STATE ...", and T means stopped; see proc(5)
			running = append(running, filepath.Base(filepath.Dir(path)))
		}
	}
	return running
}
