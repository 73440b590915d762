package compat_test

import (
	"os/exec"
	"testing"
)

func TestProgramsForTheFirstReleaseCompile(t *testing.T) {
	if out, err := exec.CommandContext(t.Context(), "go", "vet", "./testdata/first").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
