package artifacts

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// The text of an event is for people, so a run is known by it only where a release wrote nothing else.
func TestPruneKnowsTheRunsOfEachRelease(t *testing.T) {
	dir := t.TempDir()
	for run, log := range map[string]string{
		"00000001": `{"event":"opened","text":"run 00000001, seed 7"}`,
		"00000003": `{"event":"opened","run":"00000003","text":"in whatever words"}`,
		"renamed":  `{"event":"opened","run":"00000004","text":"run renamed, seed 7"}`,
		"notes":    `{"event":"written"}`,
	} {
		if err := os.Mkdir(filepath.Join(dir, run), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(Folder(filepath.Join(dir, run)).Events(), []byte(log+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	pruned, err := Prune(dir, time.Now().Add(time.Hour), false)
	left, _ := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || pruned.Folders != 2 || !slices.Equal(left, []string{filepath.Join(dir, "notes"), filepath.Join(dir, "renamed")}) {
		t.Errorf("pruned %+v, %v; left %q", pruned, err, left)
	}
}
