package faultydisk

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMountPointsDecodesEscapes(t *testing.T) {
	const mountinfo = `36 35 0:50 / /tmp/my\040runs/a\011b\012c\134040 rw - fuse.etcd-drill wanted rw
37 35 0:51 / /tmp/other rw - fuse.etcd-drill other rw
`
	want := []string{"/tmp/my runs/a\tb\nc\\040"}
	if got := mountPoints("wanted", mountinfo); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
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
		t.Skipf("cannot create a mount namespace: %v", err)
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
