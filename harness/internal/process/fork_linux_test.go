package process

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func TestProcessesLiveAsLongAsTheHarness(t *testing.T) {
	harness := exec.Command(os.Args[0])
	harness.Env = append(os.Environ(), asHarness+"=1")
	stdout, err := harness.StdoutPipe()
	check(t, err)
	check(t, harness.Start())
	defer func() {
		_ = harness.Process.Kill() // may already have exited
		_ = harness.Wait()
	}()
	line, err := bufio.NewReader(stdout).ReadString('\n')
	check(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	check(t, err)

	check(t, await.Until(t.Context(), await.Condition{Name: "the child to start", Timeout: time.Minute}, func(context.Context) error {
		if !isRunning(pid, "sleep") {
			return errors.New("it is not running")
		}
		return nil
	}))

	// A parent-death signal that is tied to a terminated thread would arrive within this time.
	observation := await.Condition{Name: "half a second", Interval: 10 * time.Millisecond}
	begin := time.Now()
	check(t, await.Until(t.Context(), observation, func(context.Context) error {
		switch {
		case !isRunning(pid, "sleep"):
			return await.Permanent(errors.New("the child exited before the harness did"))
		case time.Since(begin) < 500*time.Millisecond:
			return errors.New("not yet")
		}
		return nil
	}))
	check(t, harness.Process.Kill())
	exited := await.Condition{Name: "the child to exit", Interval: 5 * time.Millisecond}
	check(t, await.Until(t.Context(), exited, func(context.Context) error {
		if isRunning(pid, "sleep") {
			return errors.New("the child outlived the harness")
		}
		return nil
	}))
}
