//go:build integration

package harness

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/workdir"
)

// preventRemoval makes dir impossible to remove until release is called.
func preventRemoval(t *testing.T, dir string) (release func()) {
	t.Helper()
	if os.Getuid() == 0 { // root ignores permissions, but cannot remove a mount point
		if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
			needs.Missing(t, "permission to mount a file system: "+err.Error())
		}
		return func() {
			if err := unix.Unmount(dir, 0); err != nil {
				t.Error(err)
			}
		}
	}
	parent := filepath.Dir(dir)
	if err := os.Chmod(parent, 0o500); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.Chmod(parent, 0o700); err != nil {
			t.Error(err)
		}
	}
}

func TestFailedWorkDirRemovalCanBeResumed(t *testing.T) {
	dir := t.TempDir()
	work := filepath.Join(dir, "work")
	run, err := NewRun(RunConfig{StateDir: filepath.Join(dir, "state"), WorkDir: work})
	if err != nil {
		t.Fatal(err)
	}
	disk := filepath.Join(work, "disks", "m1")
	if err := os.MkdirAll(disk, 0o700); err != nil {
		t.Fatal(err)
	}
	release := preventRemoval(t, filepath.Dir(disk))
	err = workdir.Remove(work, run.ID())
	release()
	if err == nil {
		t.Fatal("RemoveWork succeeded, want an error")
	}
	if err := run.Close(false); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(work); err == nil {
		t.Error("the work directory still exists after Close")
	}
}
