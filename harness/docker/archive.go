package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"

	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness/folder"
)

// copyIn unpacks an archive in a folder of a container, which need not run.
func (r *Runtime) copyIn(ctx context.Context, id, dir string, pack func(io.Writer) error) error {
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(pack(writer)) }()
	_, err := r.engine.CopyToContainer(ctx, id, client.CopyToContainerOptions{
		DestinationPath: dir, Content: reader, AllowOverwriteDirWithFile: true, // for packReplacement
	})
	return errors.Join(err, reader.Close())
}

// filesDir is where a node finds its files. They are in the container and on no disk, and go with it.
const filesDir = "/etcd-drill"

// placeFiles sends the node's files into its container.
func (n *node) placeFiles(ctx context.Context, id string) error {
	for name, content := range n.spec.Files {
		err := n.site.runtime.copyIn(ctx, id, "/", func(w io.Writer) error {
			return pack(w, n.site.user(), path.Join(filesDir, name)[1:], int64(len(content)), bytes.NewReader(content))
		})
		if err != nil {
			return fmt.Errorf("place file %s: %w", name, err)
		}
	}
	return nil
}

// packFile writes an archive with a file of this machine, see pack.
func packFile(w io.Writer, user, name, file string) error {
	source, err := os.Open(file)
	if err != nil {
		return err
	}
	defer source.Close() //nolint:errcheck // only read
	info, err := source.Stat()
	if err != nil {
		return err
	}
	return pack(w, user, name, info.Size(), source)
}

// pack writes an archive with one file and the folders on its way. All of it belongs to the container's user, "UID:GID", who alone may
// enter and read it.
func pack(w io.Writer, user, name string, size int64, content io.Reader) error {
	var uid, gid int
	if _, err := fmt.Sscanf(user, "%d:%d", &uid, &gid); err != nil {
		return fmt.Errorf("read user %q: %w", user, err)
	}
	headers := []*tar.Header{{Typeflag: tar.TypeReg, Name: name, Mode: 0o600, Size: size}}
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		headers = append([]*tar.Header{{Typeflag: tar.TypeDir, Name: dir, Mode: 0o700}}, headers...)
	}
	archive := tar.NewWriter(w)
	for _, header := range headers {
		header.Format, header.Uid, header.Gid = tar.FormatPAX, uid, gid
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
	}
	if _, err := io.Copy(archive, content); err != nil {
		return err // the archive stays without its end, so that it is not taken for whole
	}
	return archive.Close()
}

// packReplacement writes the archive that empties a data directory: first a file of its name, then a directory.
func packReplacement(w io.Writer) error {
	archive := tar.NewWriter(w)
	err := errors.Join(
		archive.WriteHeader(&tar.Header{Name: folder.DataName, Typeflag: tar.TypeReg, Mode: 0o600}),
		archive.WriteHeader(&tar.Header{Name: folder.DataName, Typeflag: tar.TypeDir, Mode: 0o700}),
	)
	return errors.Join(err, archive.Close())
}

// readArchive returns the archive of a file or a directory of a container. One that is missing is an error wrapping fs.ErrNotExist.
func (r *Runtime) readArchive(ctx context.Context, id, path string) (io.ReadCloser, error) {
	found, err := r.engine.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: path})
	if isAbsent(err) {
		return nil, fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	return found.Content, err
}

// copyOut copies one regular file out of a container, which need not run.
func (r *Runtime) copyOut(ctx context.Context, id, path string, to io.Writer) error {
	archive, err := r.readArchive(ctx, id, path)
	if err != nil {
		return err
	}
	defer archive.Close() //nolint:errcheck // only read
	entries := tar.NewReader(archive)
	header, err := entries.Next()
	if err != nil {
		return err
	}
	if header.Typeflag != tar.TypeReg {
		return errors.New("not a regular file")
	}
	_, err = io.Copy(to, entries)
	return err
}
