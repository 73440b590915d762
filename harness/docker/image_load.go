package docker

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

// The images that are made here carry this label, and a name that begins like this and ends with a digest of their programs.
const (
	labelImage = "io.etcd-drill.recipe"
	ownImages  = "etcd-drill/etcd:"
)

// loadFolder makes an image of the programs in a folder, unless the engine has one of the same programs, and returns its name. Progress
// calls them by the name source.
func (r *Runtime) loadFolder(ctx context.Context, folder, source string) (string, error) {
	return r.loadOnce(ctx, ownImages, source, func(w io.Writer) error { return writeRoot(ctx, w, folder) })
}

// loadOnce makes an image of a root file system, unless the engine has one of the same content, and returns its name: the prefix and a
// digest.
func (r *Runtime) loadOnce(ctx context.Context, prefix, source string, write func(io.Writer) error) (ref string, err error) {
	digest := sha256.New()
	if err := write(digest); err != nil {
		return "", err
	}
	sum := hex.EncodeToString(digest.Sum(nil))[:16]
	unlock, err := release.Lock(ctx, filepath.Join(r.cfg.CacheDir, "image-"+sum+".lock"), r.cfg.Progress)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	ref = prefix + sum
	if _, err := r.engine.ImageInspect(ctx, ref); !isAbsent(err) {
		return ref, err
	}
	stop := release.Tick(r.cfg.Progress, func(elapsed time.Duration) string {
		return fmt.Sprintf("loading %s into the engine, %s", source, elapsed)
	})
	defer stop()
	return ref, r.importImage(ctx, ref, sum, write)
}

// importImage makes an image of a root file system. That is one request, the same since API 1.21 and on podman; it starts no
// container, and needs neither the classic builder nor BuildKit.
func (r *Runtime) importImage(ctx context.Context, ref, label string, write func(io.Writer) error) error {
	body, feed := io.Pipe()
	fed := make(chan struct{})
	go func() {
		defer close(fed)
		feed.CloseWithError(write(feed))
	}()
	defer func() {
		body.CloseWithError(errors.New("the engine stopped reading")) // ends the feeder if it is still at work
		<-fed
	}()
	answer, err := r.engine.ImageImport(ctx, client.ImageImportSource{Source: body, SourceName: "-"}, ref, client.ImageImportOptions{
		Changes: []string{"LABEL " + labelImage + "=" + label, "ENV PATH=/usr/local/bin", `CMD ["etcd"]`},
	})
	if err == nil {
		err = readMessages(answer, func() {})
	}
	if err != nil {
		return fmt.Errorf("load image %s: %w", ref, err)
	}
	return nil
}

// readMessages reads the answer to a pull or an import to its end, because both can fail after their status 200, and closes it.
func readMessages(answer io.ReadCloser, progressed func()) error {
	defer answer.Close() //nolint:errcheck // only read
	for messages := json.NewDecoder(answer); ; {
		var m jsonstream.Message
		switch err := messages.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.Error != nil:
			return m.Error
		case !strings.HasPrefix(m.Status, "Retrying in"): // a countdown to the next try of a layer (moby's distribution/xfer/download.go)
			progressed()
		}
	}
}

// binDir is where an image has its programs.
const binDir = "usr/local/bin/"

// writeRoot writes a root file system with the programs of a folder as a tar archive: the same programs make the same bytes. It works
// for every user ID, because all but /tmp is only read.
func writeRoot(ctx context.Context, w io.Writer, folder string) error {
	archive := tar.NewWriter(w)
	for _, name := range []string{"etc/", "tmp/", "usr/", "usr/local/", binDir} {
		mode := map[bool]int64{true: 0o1777, false: 0o755}[name == "tmp/"]
		if err := archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: mode}); err != nil {
			return err
		}
	}
	var written []fs.FileInfo
	var programs []string
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		path := filepath.Join(folder, name)
		info, err := writeProgram(archive, path, written)
		if errors.Is(err, fs.ErrNotExist) && name != "etcd" { // which of the others is needed depends on the version
			continue
		}
		if err != nil {
			return fmt.Errorf("%w; give a folder with etcd, etcdutl and etcdctl of one build", err)
		}
		written = append(written, info)
		programs = append(programs, path)
	}
	if err := writeLibraries(ctx, archive, programs...); err != nil {
		return err
	}
	return archive.Close()
}

// writeProgram writes a program, or a link if it is the same file as one of those before.
func writeProgram(archive *tar.Writer, path string, before []fs.FileInfo) (fs.FileInfo, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // only read
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return nil, fmt.Errorf("%s cannot be run: its mode is %s", path, info.Mode())
	}
	header := &tar.Header{Typeflag: tar.TypeReg, Name: binDir + info.Name(), Mode: 0o755, Size: info.Size()}
	for _, other := range before {
		if os.SameFile(info, other) {
			header.Typeflag, header.Linkname, header.Size = tar.TypeLink, binDir+other.Name(), 0
			return info, archive.WriteHeader(header)
		}
	}
	if err := archive.WriteHeader(header); err != nil {
		return nil, err
	}
	_, err = io.Copy(archive, file)
	return info, err
}
