package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/folder"
)

// newVolume creates a volume and its helper container. The helper is never started; it only lets the engine copy files to and from the
// volume.
func (s *site) newVolume(ctx context.Context, name string) (mountable, error) {
	d := &volume{site: s, name: name, volume: s.name(name)}
	labels := s.labels(map[string]string{labelDisk: name})
	var err error
	if s.backing != nil {
		err = s.makeBackingDir(ctx, name)
	} else {
		_, err = s.createVolume(ctx, d.volume, labels)
	}
	if err != nil {
		return nil, err
	}
	helper, err := s.create(ctx, containerSpec{name: s.name("_disk." + name), labels: labels, mounts: []mount.Mount{d.mount()}, offline: true})
	if err != nil {
		return nil, err
	}
	d.helper = helper.GetContainerID()
	return d, nil
}

// createVolume creates a volume, and returns its directory on the engine's host.
func (s *site) createVolume(ctx context.Context, name string, labels map[string]string) (string, error) {
	if err := s.run.Note("volume", name); err != nil {
		return "", err
	}
	createCtx, cancel := createContext(ctx)
	defer cancel()
	created, err := s.runtime.engine.VolumeCreate(createCtx, client.VolumeCreateOptions{Name: name, Labels: labels})
	if err != nil {
		return "", fmt.Errorf("create volume %s: %w", name, err)
	}
	return created.Volume.Mountpoint, nil
}

// volume is a disk that is stored in a volume on the engine's host: in its own, or in the site's backingVolume.
type volume struct {
	diskFaults
	volume string // volume name on the engine
	helper string // ID of the helper container
}

var _ mountable = (*volume)(nil)

func (d *volume) mount() mount.Mount {
	if backing := d.site.backing; backing != nil {
		return mount.Mount{Type: mount.TypeBind, Source: path.Join(backing.dir, d.name), Target: diskMount}
	}
	return mount.Mount{
		Type:          mount.TypeVolume,
		Source:        d.volume,
		Target:        diskMount,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true},
	}
}

// Fetch implements harness.Disk. The volume contains no symbolic links to guard against, because neither etcd nor Put creates any.
func (d *volume) Fetch(ctx context.Context, name string, w io.Writer) error {
	err := folder.CheckPath(name)
	if err == nil {
		err = d.site.runtime.copyOut(ctx, d.helper, path.Join(dataDir, name), w)
	}
	if err != nil {
		return fmt.Errorf("fetch %s from disk %s: %w", name, d.name, err)
	}
	return nil
}

// List implements capability.Lister. The engine can list a directory only by sending all of it.
func (d *volume) List(ctx context.Context) (names []string, err error) {
	archive, err := d.site.runtime.readArchive(ctx, d.helper, dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list disk %s: %w", d.name, err)
	}
	defer archive.Close() //nolint:errcheck // read-only
	for entries := tar.NewReader(archive); ; {
		switch header, err := entries.Next(); {
		case errors.Is(err, io.EOF):
			return names, nil
		case err != nil:
			return nil, fmt.Errorf("list disk %s: %w", d.name, err)
		case header.Typeflag == tar.TypeReg:
			names = append(names, strings.TrimPrefix(header.Name, folder.DataName+"/"))
		}
	}
}

// Put uploads the file and its parent directories as a tar archive.
func (d *volume) Put(ctx context.Context, name, file string) error {
	err := folder.CheckPath(name)
	if err == nil {
		err = d.site.runtime.copyIn(ctx, d.helper, diskMount, func(w io.Writer) error {
			return archiveFile(w, d.site.user(), path.Join(folder.DataName, name), file)
		})
	}
	if err != nil {
		return fmt.Errorf("put %s on disk %s: %w", name, d.name, err)
	}
	return nil
}

// Run runs the command in a new container.
func (d *volume) Run(ctx context.Context, c harness.Command) error {
	return d.site.runTool(ctx, d, d.name, c)
}

// CopyTo streams the data directory to another volume of the same site.
func (d *volume) CopyTo(ctx context.Context, to harness.Disk) error {
	target, ok := to.(*volume)
	if !ok || target.site != d.site || target == d {
		return fmt.Errorf("copy disk %s: the destination must be a different disk in the same test environment", d.name)
	}
	err := target.requireEmpty(ctx)
	if err == nil {
		err = d.copyTo(ctx, target)
	}
	if err != nil {
		return fmt.Errorf("copy disk %s to %s: %w", d.name, target.name, err)
	}
	return nil
}

// copyTo copies the data directory, and erases the partial copy on failure.
func (d *volume) copyTo(ctx context.Context, target *volume) error {
	archive, err := d.site.runtime.readArchive(ctx, d.helper, dataDir)
	if err != nil {
		return err
	}
	defer archive.Close() //nolint:errcheck // read-only
	_, err = d.site.runtime.engine.CopyToContainer(ctx, target.helper, client.CopyToContainerOptions{
		DestinationPath: diskMount,
		Content:         archive,
	})
	if err == nil {
		return nil
	}
	cleanupCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), partialCopyEraseTimeout)
	defer cancel()
	return errors.Join(err, target.erase(cleanupCtx))
}

// partialCopyEraseTimeout limits the cleanup after a failed copy, which ignores cancellation.
const partialCopyEraseTimeout = time.Minute

// Erase replaces the data directory with an empty one.
func (d *volume) Erase(ctx context.Context) error {
	if err := d.erase(ctx); err != nil {
		return fmt.Errorf("erase disk %s: %w", d.name, err)
	}
	return nil
}

// Unlink replaces the data directory with an empty one. The engine allows this even while etcd is running.
func (d *volume) Unlink(ctx context.Context) error {
	// A running etcd may create a file before erase has verified that the directory is empty, so retry.
	condition := await.Condition{Name: "the data directory to be removed", Timeout: unlinkTimeout}
	if err := await.Until(ctx, condition, d.erase); err != nil {
		return fmt.Errorf("delete data directory on disk %s: %w", d.name, err)
	}
	return nil
}

// unlinkTimeout limits how long Unlink retries.
const unlinkTimeout = 30 * time.Second

// erase empties the data directory without a shell, by making the engine replace it with a file and then with a new directory (Docker API,
// PutContainerArchive, noOverwriteDirNonDir). It verifies the result.
func (d *volume) erase(ctx context.Context) error {
	if err := d.site.runtime.copyIn(ctx, d.helper, diskMount, writeEmptyDataDir); err != nil {
		return err
	}
	return d.requireEmpty(ctx)
}

// requireEmpty returns folder.ErrHasData unless the data directory is empty or missing.
func (d *volume) requireEmpty(ctx context.Context) error {
	archive, err := d.site.runtime.readArchive(ctx, d.helper, dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer archive.Close() //nolint:errcheck // read-only
	entries := tar.NewReader(archive)
	if _, err := entries.Next(); err != nil { // the first entry is the directory itself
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
