package main

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// programEnv makes the test binary run as etcd-drill. Its workers inherit the variable.
const programEnv = "ETCD_DRILL_TEST_PROGRAM"

func TestMain(m *testing.M) {
	linked.Main()
	// A worker that ran the tests would start further workers recursively.
	if os.Getenv(programEnv) != "" || slices.Contains(os.Args, workerCommand) {
		os.Exit(run(realProcess()))
	}
	etcdtest.ClearCIEnvironment()
	os.Exit(m.Run())
}

// program returns a command that runs etcd-drill in a temporary directory. It is killed when the test ends.
func program(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), path, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), programEnv+"=1")
	return cmd
}
