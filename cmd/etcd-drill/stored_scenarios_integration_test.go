//go:build integration

package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A run stores its scenario file, so a file from any release must keep its steps and settings. Next to each file is that release's output
// of --dry-run.
func TestReleasedScenarioFiles(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../e2e/stored/testdata/*/scenarios/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("got %q, %v; want scenario files", files, err)
	}
	neededFlags := map[string]string{
		"app.yaml":        "--app true",
		"disconnect.yaml": "--app true",
		"original.yaml":   "--etcd 3.6.18,3.7.5",
		"upgrade.yaml":    "--etcd 3.5.37,3.6.18,3.7.5",
	}
	for _, file := range files {
		line := "rehearse --runtime process --dry-run --scenario " + file + " " + neededFlags[filepath.Base(file)]
		proc := newProcess(t)
		proc.dir = "" // the paths are relative to this package
		runErr := execute(proc, line)
		got := written(t, proc.stdout)
		want, wantErr := os.ReadFile(strings.TrimSuffix(file, ".yaml") + ".dry-run.txt")
		if err := errors.Join(runErr, wantErr); err != nil || got != string(want) {
			t.Errorf("%s: got %v and\n%s\nwant\n%s", file, err, got, want)
		}
	}
}
