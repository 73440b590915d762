package userscript

import (
	"os"
	"path/filepath"
)

// runsDir is the usual folder of all runs. An earlier run has made it, perhaps for one user only.
const runsDir = ".drill"

// MakeAbove makes the folders above that of a run so that other users can pass through them; see OpenWay. Those that exist keep their mode.
func MakeAbove(top string) error { return os.MkdirAll(filepath.Dir(top), 0o711) }

// GrantAccess lets all users pass through the folders from top down to these, because a runbook of root can start etcd as another user. Other
// users cannot list these folders, and cannot enter any other folder of the run. The returned function closes them again, but for runsDir,
// which other runs may need.
func GrantAccess(top string, folders ...string) (closeAgain func()) {
	opened := map[string]os.FileMode{}
	open := func(dir string) {
		info, err := os.Stat(dir)
		if err == nil && info.Mode().Perm()&0o011 != 0o011 && os.Chmod(dir, info.Mode().Perm()|0o011) == nil {
			opened[dir] = info.Mode().Perm()
		}
	}
	if above := filepath.Dir(top); filepath.Base(above) == runsDir {
		open(above)
		delete(opened, above)
	}
	for _, dir := range folders {
		for ; isBelow(top, dir); dir = filepath.Dir(dir) {
			open(dir)
		}
	}
	return func() {
		for dir, mode := range opened {
			_ = os.Chmod(dir, mode) // most are gone
		}
	}
}

func isBelow(top, dir string) bool {
	inside, err := filepath.Rel(top, dir)
	return err == nil && filepath.IsLocal(inside)
}
