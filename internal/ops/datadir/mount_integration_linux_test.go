//go:build integration

package datadir

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// mount mounts a small file system at path.
func mount(t *testing.T, path string) {
	t.Helper()
	check(t, os.MkdirAll(path, 0o700))
	if err := unix.Mount("tmpfs", path, "tmpfs", 0, "size=256k"); err != nil {
		needs.Missing(t, "permission to mount a file system: "+err.Error())
	}
	t.Cleanup(func() { check(t, unix.Unmount(path, unix.MNT_DETACH)) })
}

func TestMountPoints(t *testing.T) {
	for _, walDir := range []string{"wal", "data/wal", "data/member/wal"} {
		t.Run(walDir, func(t *testing.T) {
			h := newHost(t, "default")
			h.WALDir = filepath.Join(h.root, walDir)
			mount(t, h.DataDir)
			mount(t, h.WALDir)
			check(t, errors.Join(os.Mkdir(h.WALDir+"/lost+found", 0o700), writeMember(h.Layout, "old")))
			h.run(t, restore, "new")
			wantData(t, h.Layout, "new")
			if !isMountPoint(h.WALDir) || !exists(h.WALDir+"/lost+found") {
				t.Errorf("the WAL's file system or its lost+found has been moved")
			}
			h.run(t, undo, "new")
			wantData(t, h.Layout, "old")
		})
	}
}

// The disk fills up after each step in turn. The restore either leaves the old data without a staging directory, or can be finished.
func TestFullDisk(t *testing.T) {
	for _, kind := range []string{"default", "WAL in data"} {
		t.Run(kind, func(t *testing.T) {
			for steps, filled := 1, true; filled; steps++ {
				h := newHost(t, kind)
				mount(t, h.DataDir)
				check(t, writeMember(h.Layout, "old"))
				before := listing(t, h.root)
				filler := h.DataDir + "/filler"
				d := h.open(t)
				left := steps
				d.afterStep = func() {
					if left--; left == 0 {
						wantError(t, os.WriteFile(filler, make([]byte, 1<<20), 0o600), unix.ENOSPC)
					}
				}
				err := restoreOrAbort(t.Context(), t, d)
				check(t, d.Close())
				filled = os.Remove(filler) == nil
				if after := listing(t, h.root); err != nil && !errors.Is(err, ErrPending) && after != before {
					t.Fatalf("after step %d and error %v, got:\n%s\nwant:\n%s", steps, err, after, before)
				}
				h.run(t, restore, "new")
				wantData(t, h.Layout, "new")
				wantData(t, h.status(t).History[0].Kept, "old")
			}
		})
	}
}

func restoreOrAbort(ctx context.Context, t *testing.T, d *Dir) error {
	err := stage(t, d, "new")
	if err == nil {
		err = d.Commit(ctx)
	}
	if err != nil {
		return errors.Join(err, d.Abort())
	}
	return nil
}

// A replaced WAL is copied to the data directory's file system, and an undo copies it back.
func TestInterruptedCopyOfTheWAL(t *testing.T) {
	for steps, crashed := 1, true; crashed; steps++ {
		h := newHost(t, "WAL elsewhere")
		mount(t, h.WALDir)
		check(t, writeMember(h.Layout, "old"))
		crashed = h.crashAfter(t, steps, restore, "new")
		h.run(t, restore, "new")
		wantData(t, h.Layout, "new")
		crashed = h.crashAfter(t, steps, undo, "new") || crashed
		h.run(t, undo, "new")
		wantData(t, h.Layout, "old")
		wantData(t, h.status(t).History[1].Kept, "new")
	}
}

// overlayfs cannot rename or exchange a directory that is in a lower layer, such as data that is part of a container image.
func TestDataInALowerOverlayLayer(t *testing.T) {
	for steps, crashed := 1, true; crashed; steps++ {
		h := newHost(t, "default")
		layers := filepath.Join(h.root, "layers")
		mount(t, layers)
		check(t, errors.Join(writeMember(Layout{DataDir: layers + "/lower"}, "old"),
			os.Mkdir(layers+"/upper", 0o700), os.Mkdir(layers+"/work", 0o700), os.Mkdir(h.DataDir, 0o700)))
		options := "redirect_dir=off,lowerdir=" + layers + "/lower,upperdir=" + layers + "/upper,workdir=" + layers + "/work"
		if err := unix.Mount("overlay", h.DataDir, "overlay", 0, options); err != nil {
			needs.Missing(t, "overlayfs: "+err.Error())
		}
		t.Cleanup(func() { check(t, unix.Unmount(h.DataDir, unix.MNT_DETACH)) })
		crashed = h.crashAfter(t, steps, restore, "new")
		h.run(t, restore, "new")
		wantData(t, h.Layout, "new")
		h.run(t, undo, "new")
		wantData(t, h.Layout, "old")
	}
}
