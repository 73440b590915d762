package userscript

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOtherUsersPassThroughToTheDataOnly(t *testing.T) {
	const closed, passable = 0o700, 0o711
	base := t.TempDir()
	run := filepath.Join(base, ".drill", "1")
	data := filepath.Join(run, "work", "disks", "m1", "data")
	work := filepath.Join(run, "work")
	for _, dir := range []string{data, filepath.Join(run, "source"), filepath.Join(work, "store"), filepath.Join(work, "disks", "old")} {
		if err := os.MkdirAll(dir, closed); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(base, closed); err != nil {
		t.Fatal(err)
	}
	modes := func(step string, want map[string]os.FileMode) {
		for dir, mode := range want {
			info, err := os.Stat(filepath.Join(base, dir))
			if err != nil || info.Mode().Perm() != mode {
				t.Errorf("%s: %s has mode %v, want %v", step, dir, info.Mode().Perm(), mode)
			}
		}
	}
	closeAgain := GrantAccess(run, filepath.Dir(data))
	modes("open", map[string]os.FileMode{
		".": closed, ".drill": passable, ".drill/1": passable, ".drill/1/work": passable, ".drill/1/work/disks": passable,
		".drill/1/work/disks/m1": passable, ".drill/1/work/disks/m1/data": closed, ".drill/1/work/disks/old": closed,
		".drill/1/work/store": closed, ".drill/1/source": closed,
	})
	closeAgain()
	modes("closed again", map[string]os.FileMode{".drill/1": closed, ".drill/1/work/disks/m1": closed})
}
