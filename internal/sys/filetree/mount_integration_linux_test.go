//go:build integration

package filetree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// mountShare binds a read-only directory of the same file system, which has the file "precious", to root/a/share. The mount is visible
// only to the test's thread, and ends with it.
func mountShare(t *testing.T) (root, share string) {
	t.Helper()
	root = t.TempDir()
	share = t.TempDir()
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		needs.Missing(t, "a mount namespace: "+err.Error())
	}
	point := filepath.Join(root, "a/share")
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Fatal(err)
	}
	err := errors.Join(
		os.MkdirAll(point, 0o700),
		os.WriteFile(filepath.Join(root, "a/ours"), nil, 0o600),
		os.WriteFile(filepath.Join(share, "precious"), nil, 0o600),
		os.Chmod(share, 0o500),
		unix.Mount(share, point, "", unix.MS_BIND, ""),
	)
	t.Cleanup(func() { _ = unix.Unmount(point, 0) }) // the removal of root reports a mount that remains
	if err != nil {
		t.Fatal(err)
	}
	return root, share
}

func TestNothingCrossesAMountPoint(t *testing.T) {
	root, share := mountShare(t)
	point := filepath.Join(root, "a/share")
	if got := MountPoints(root); len(got) != 1 || got[0] != point {
		t.Errorf("got the mount points %q, want %s", got, point)
	}
	Grant(root)
	for _, err := range []error{RemoveAll(point), RemoveAll(root), ForceRemoveAll(root)} {
		if !errors.Is(err, ErrMountPoint) || !strings.HasPrefix(err.Error(), point+" ") {
			t.Errorf("got %v, want %s %v", err, point, ErrMountPoint)
		}
	}
	if _, err := os.Stat(filepath.Join(share, "precious")); err != nil {
		t.Errorf("the share was emptied: %v", err)
	}
	if info, err := os.Stat(share); err != nil || info.Mode().Perm() != 0o500 {
		t.Errorf("the share's mode was changed: %v, %v", info, err)
	}
	if _, err := os.Stat(filepath.Join(root, "a/ours")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v for the file next to the mount point, want it to be removed", err)
	}
}
