package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/folder"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// newVolume makes the volume and its keeper: a container that never starts and through which the engine reads and writes.
func (s *site) newVolume(ctx context.Context, name string) (mountable, error) {
	d := &volume{name: name, volume: s.name(name), site: s}
	labels := s.labels(map[string]string{labelDisk: name})
	if err := s.run.Note("volume", d.volume); err != nil {
		return nil, err
	}
	whole, cancel := making(ctx)
	defer cancel()
	_, err := s.runtime.engine.VolumeCreate(whole, client.VolumeCreateOptions{Name: d.volume, Labels: labels})
	if err != nil {
		return nil, fmt.Errorf("create volume %s: %w", d.volume, err)
	}
	keeper, err := s.create(ctx, containerSpec{name: s.name("_disk." + name), labels: labels, mounts: []mount.Mount{d.mount()}, offline: true})
	if err != nil {
		return nil, err
	}
	d.keeper = keeper.GetContainerID()
	return d, nil
}

// volume is a disk on the engine's machine.
type volume struct {
	name   string
	volume string
	keeper string
	site   *site
}

var _ mountable = (*volume)(nil)

func (d *volume) mount() mount.Mount {
	return mount.Mount{
		Type:          mount.TypeVolume,
		Source:        d.volume,
		Target:        diskMount,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true},
	}
}

// Fetch reads one file of the archive that the engine sends. There is no symbolic link to follow on the disk: etcd makes
// none, and Put copies files only.
func (d *volume) Fetch(ctx context.Context, name string, w io.Writer) error {
	err := folder.CheckPath(name)
	if err == nil {
		err = d.site.runtime.copyOut(ctx, d.keeper, path.Join(dataDir, name), w)
	}
	if err != nil {
		return fmt.Errorf("fetch %s from disk %s: %w", name, d.name, err)
	}
	return nil
}

// Put sends the file to the engine, in an archive with the folders on its way.
func (d *volume) Put(ctx context.Context, name, file string) error {
	err := folder.CheckPath(name)
	if err == nil {
		err = d.site.runtime.copyIn(ctx, d.keeper, diskMount, func(w io.Writer) error {
			return packFile(w, d.site.user(), path.Join(folder.DataName, name), file)
		})
	}
	if err != nil {
		return fmt.Errorf("put %s on disk %s: %w", name, d.name, err)
	}
	return nil
}

// Run runs the program in a container of its own.
func (d *volume) Run(ctx context.Context, c harness.Command) error {
	return d.site.runBeside(ctx, d, d.name, c)
}

// CopyTo passes the archive of one disk on to the other.
func (d *volume) CopyTo(ctx context.Context, to harness.Disk) error {
	other, ok := to.(*volume)
	if !ok || other.site != d.site || other == d {
		return fmt.Errorf("copy disk %s: the target is not another disk of this site", d.name)
	}
	err := other.requireEmpty(ctx)
	if err == nil {
		err = d.copyTo(ctx, other)
	}
	if err != nil {
		return fmt.Errorf("copy disk %s to %s: %w", d.name, other.name, err)
	}
	return nil
}

// copyTo leaves no data directory on the other disk if it fails half-way.
func (d *volume) copyTo(ctx context.Context, other *volume) error {
	archive, err := d.site.runtime.readArchive(ctx, d.keeper, dataDir)
	if err != nil {
		return err
	}
	defer archive.Close() //nolint:errcheck // only read
	_, err = d.site.runtime.engine.CopyToContainer(ctx, other.keeper, client.CopyToContainerOptions{
		DestinationPath: diskMount,
		Content:         archive,
	})
	if err == nil {
		return nil
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	return errors.Join(err, other.erase(cleanup))
}

// Erase replaces the data directory by an empty one.
func (d *volume) Erase(ctx context.Context) error {
	if err := d.erase(ctx); err != nil {
		return fmt.Errorf("erase disk %s: %w", d.name, err)
	}
	return nil
}

// Unlink replaces the data directory by an empty one, also while etcd runs on it: the engine does not check that.
func (d *volume) Unlink(ctx context.Context) error {
	gone := await.Condition{Name: "deletion of its data", Timeout: unlinkWithin} // a file can be made meanwhile
	if err := await.Until(ctx, gone, d.erase); err != nil {
		return fmt.Errorf("unlink disk %s: %w", d.name, err)
	}
	return nil
}

const unlinkWithin = 30 * time.Second

// erase needs no shell: the engine can be told to replace a directory by a file and the file by a directory, which removes
// everything below (Docker API, PutContainerArchive, noOverwriteDirNonDir). The outcome is checked.
func (d *volume) erase(ctx context.Context) error {
	if err := d.site.runtime.copyIn(ctx, d.keeper, diskMount, packReplacement); err != nil {
		return err
	}
	return d.requireEmpty(ctx)
}

// requireEmpty accepts an empty data directory and none.
func (d *volume) requireEmpty(ctx context.Context) error {
	archive, err := d.site.runtime.readArchive(ctx, d.keeper, dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer archive.Close() //nolint:errcheck // only read
	entries := tar.NewReader(archive)
	if _, err := entries.Next(); err != nil {
		return err
	}
	_, err = entries.Next()
	switch {
	case err == nil:
		return folder.ErrHasData
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}
