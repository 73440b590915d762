//go:build integration

package faultydisk

import (
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestUnmountFindsPathsWithEscapes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "my runs\ta\nb\\040")
	name := rand.Text()
	check(t, os.Mkdir(dir, 0o700))
	if err := unix.Mount(name, dir, "tmpfs", 0, ""); err != nil {
		needs.Missing(t, "permission to mount a file system: "+err.Error())
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }) // fails if the test has passed
	file := filepath.Join(dir, "file")
	check(t, errors.Join(os.WriteFile(file, nil, 0o600), Unmount(name+"-other")))
	_, err := os.Stat(file)
	check(t, errors.Join(err, Unmount(name)))
	if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v for a file on the mount, want it to be gone", err)
	}
}

// A container that starts while the disks are mounted gets a copy of the mount, which outlives the unmount.
func TestCloseDoesNotWaitForOtherMountNamespaces(t *testing.T) {
	holder := exec.Command("sleep", "infinity")
	holder.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	t.Cleanup(func() { // runs after the mount has been closed
		if holder.Process != nil {
			check(t, holder.Process.Kill())
			_ = holder.Wait() // it was killed
		}
	})
	open(t) // its cleanup is the test: it closes the mount while holder still has a copy, and must not hang
	if err := holder.Start(); err != nil {
		needs.Missing(t, "a mount namespace: "+err.Error())
	}
}

func TestExchangeIsRecordedAndRevertedByPowerLoss(t *testing.T) {
	m, dir, disk := open(t)
	check(t, errors.Join(os.MkdirAll(dir+"/m1/a/old", 0o700), os.MkdirAll(dir+"/m1/b/new", 0o700), m.Watch("m1", 0)))
	check(t, unix.Renameat2(unix.AT_FDCWD, disk+"/a", unix.AT_FDCWD, disk+"/b", unix.RENAME_EXCHANGE))
	got, err := m.Watched("m1")
	if check(t, err); !slices.Equal(got, []Operation{{Do: Exchange, Path: "a", To: "b"}}) {
		t.Errorf("got operations %v, want one exchange", got)
	}
	_, err = os.Stat(disk + "/a/new")
	check(t, errors.Join(err, m.Set("m1", LostPower)))
	_, err = os.Stat(disk + "/a/old")
	check(t, err)
}
