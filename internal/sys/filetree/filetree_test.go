package filetree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// newTree returns a read-only directory with an inaccessible subdirectory, and a read-only directory to which a link in it leads.
func newTree(t *testing.T) (root, outside string) {
	t.Helper()
	root = filepath.Join(t.TempDir(), "root")
	outside = t.TempDir()
	err := errors.Join(
		os.MkdirAll(filepath.Join(root, "a/b"), 0o700),
		os.Symlink(outside, filepath.Join(root, "link")),
		os.Chmod(filepath.Join(root, "a"), 0),
		os.Chmod(root, 0o500),
		os.Chmod(outside, 0o500),
	)
	if err != nil {
		t.Fatal(err)
	}
	return root, outside
}

func TestGrantStaysInsideTheTree(t *testing.T) {
	root, outside := newTree(t)
	Grant(root)
	for path, want := range map[string]fs.FileMode{root: 0o700, filepath.Join(root, "a"): 0o700, outside: 0o500} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: got %v, %v; want the mode %o", path, info, err, want)
		}
	}
}

func TestForceRemoveAllRemovesReadOnlyDirectories(t *testing.T) {
	root, _ := newTree(t)
	if err := ForceRemoveAll(root); err != nil {
		t.Error(err)
	}
}

func TestRemoveAllRemovesOnlyTheLink(t *testing.T) {
	root, outside := newTree(t)
	Grant(root)
	link := filepath.Join(root, "link")
	if err := errors.Join(RemoveAll(link), RemoveAll(link), RemoveAll(""), RemoveAll(root)); err != nil {
		t.Error(err)
	}
	_, rootErr := os.Stat(root)
	if _, err := os.Stat(outside); err != nil || rootErr == nil {
		t.Errorf("got %v for the link's target and %v for the tree, want only the tree to be removed", err, rootErr)
	}
}
