package backuptool

import (
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runprocs"
)

func saveAndLosePower(ctx context.Context, t *trial) {
	t.useMember()
	t.must(os.Remove(t.path(fileName)))
	t.losePowerAfter(ctx, fileName, func() {
		t.accept(ctx, SaveCommand)
		t.expectValidSnapshot()
	})
}

func restoreAndLosePower(ctx context.Context, t *trial) {
	t.losePowerAfter(ctx, dataDir, func() {
		t.accept(ctx, t.restore(dataDir))
		t.expectFile(path.Join(dataDir, databaseFile))
	})
}

// losePowerAfter calls run while the trial's directory is on a faulty disk, and expects the output to survive a power failure.
//
// It syncs the directories first, as a file system's journal does within seconds. No release of etcdctl syncs the rename of its file
// (client/v3/snapshot/v3_snapshot.go).
func (t *trial) losePowerAfter(ctx context.Context, output string, run func()) {
	if t.must(t.checkFaultyDisks()); t.hasEnded() {
		return
	}
	mountPoint, err := os.MkdirTemp(t.TempDir, "faulty-")
	if t.must(err); err != nil {
		return
	}
	defer func() { t.err = errors.Join(t.err, os.Remove(mountPoint)) }()
	mount, err := faultydisk.Open(ctx, t.DiskServer, t.TempDir, mountPoint, runprocs.MountName(t.RunID))
	if t.must(err); err != nil {
		return
	}
	defer func() { t.err = errors.Join(t.err, mount.Close()) }()
	disk := filepath.Base(t.dir)
	t.toolDir = filepath.Join(mountPoint, disk)
	run()
	t.must(syncDirectory(t.toolDir))
	before := t.digests(ctx, output)
	t.must(mount.Set(disk, faultydisk.LostPower))
	t.expect(slices.Equal(before, t.digests(ctx, output)), "left unsynced data in "+output+", which a power failure discarded")
}

// checkFaultyDisks returns an error wrapping harness.ErrUnsupported unless the tool can work on a faulty disk.
func (t *trial) checkFaultyDisks() error {
	if _, isLocal := t.Member.Local(); !isLocal {
		return harness.Unsupported("the trial needs local processes")
	}
	if t.DiskServer == "" {
		return harness.Unsupported("no binary is configured to serve faulty disks")
	}
	if err := faultydisk.Unable(); err != nil {
		return harness.Unsupported("cannot inject disk faults because " + err.Error())
	}
	return nil
}

// syncDirectory syncs a directory. On a faulty disk, that makes the entries of all directories durable, but not the content of any file.
func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
