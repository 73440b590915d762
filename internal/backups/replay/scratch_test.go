package replay

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestCleanRemovesOnlyTheDirectoriesOfKilledReplays(t *testing.T) {
	parent, stateDir := t.TempDir(), t.TempDir()
	running, remove, err := newScratch(parent, stateDir)
	check(t, err)
	killed := filepath.Join(parent, scratchPrefix+"killed")
	check(t, os.Mkdir(killed, 0o700))
	check(t, os.Symlink(killed, filepath.Join(stateDir, filepath.Base(killed))))
	for _, dir := range []string{running, killed} {
		check(t, os.WriteFile(filepath.Join(dir, "secrets"), nil, 0o600))
	}
	for _, dryRun := range []bool{true, false} {
		if removed, err := Clean(dryRun, stateDir); err != nil || !slices.Equal(removed, []string{killed}) {
			t.Errorf("dry run %t: got %v and %v, want %s", dryRun, removed, err, killed)
		}
	}
	check(t, remove())
	if left := slices.Concat(filesIn(t, parent, "*"), filesIn(t, stateDir, "*")); len(left) > 0 {
		t.Errorf("got the leftovers %v", left)
	}
}
