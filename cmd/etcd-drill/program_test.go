package main

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/linked"
)

// programEnv makes this test binary the program; its workers are started with it as well.
const programEnv = "ETCD_DRILL_TEST_PROGRAM"

func TestMain(m *testing.M) {
	linked.Main()
	// A worker that ran the tests would start further workers, without end.
	if os.Getenv(programEnv) != "" || slices.Contains(os.Args, workerCommand) || slices.Contains(os.Args, guardCommand) {
		os.Exit(run(os.Args[1:]))
	}
	os.Exit(m.Run())
}

// program is etcd-drill with these arguments, in a folder of its own, ended with the test.
func program(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), path, args...)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), programEnv+"=1")
	return cmd
}
