package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestActionPassesLabelsAfterThoseOfTheJob(t *testing.T) {
	steps := readAction(t).Runs.Steps
	if got := steps[len(steps)-1].Env["INPUT_LABELS"]; got != "${{ inputs.labels }}" {
		t.Errorf("INPUT_LABELS = %q, want the value of the input", got)
	}
	temp := t.TempDir()
	program := filepath.Join(temp, "etcd-drill")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nprintenv ETCD_DRILL_LABELS\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	const labels = "participants=Ana, Zoë\nnote=$(id) * a=b"
	cmd := exec.CommandContext(t.Context(), "bash", filepath.Join(root, ".github/action/run.sh"))
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "ETCD_DRILL_PROGRAM=" + program, "ETCD_DRILL_LABELS=team=a", "INPUT_LABELS=" + labels,
	}
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "team=a\n"+labels+"\n" {
		t.Errorf("got %q, %v; want the job's label and then the input's", out, err)
	}
}
