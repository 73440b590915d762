package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// userCommand returns etcd-drill with a private state directory, no container engine, and the process runtime.
func userCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := program(t, args...)
	private := t.TempDir()
	cmd.Env = append(cmd.Env,
		"ETCD_DRILL_STATE_DIR="+filepath.Join(private, "state"),
		"ETCD_DRILL_CACHE_DIR="+filepath.Join(private, "cache"),
		"DOCKER_HOST=unix://"+filepath.Join(private, "no-engine"),
		envRuntime+"=process",
		envEtcd+"=",
	)
	return cmd
}

// requireExit runs the command, requires the exit code, and returns the output.
func requireExit(t *testing.T, cmd *exec.Cmd, code int) string {
	t.Helper()
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%q: got %v, want exit code %d\n%s", cmd.Args, err, code, output)
	}
	return string(output)
}

// realSnapshot returns the path of a small snapshot that etcd saved.
func realSnapshot(t *testing.T) string {
	t.Helper()
	path, err := filepath.Abs("../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// writeScript writes an executable file and returns its path.
func writeScript(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script.sh")
	if err := subprocess.WriteProgram(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}
