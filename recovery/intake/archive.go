package intake

import (
	"archive/tar"
	"archive/zip"
	"errors"
	"io"
	"path"
	"strings"
	"time"
)

// archive has the details that a printed command needs to extract one file.
type archive struct {
	inside string            // its path in the given directory; empty if the archive itself was given
	names  map[string]string // entry names, by extracted path
}

// archived is a regular file in an archive.
type archived struct {
	listed   string // its name in the archive
	modified stamp
	open     func() (io.ReadCloser, error)
}

// path returns a relative path that cannot escape the extraction directory. Some programs on Windows write backslashes into zip archives.
func (a archived) path() string {
	name := a.listed
	if !strings.Contains(name, "/") {
		name = strings.ReplaceAll(name, `\`, "/")
	}
	return strings.TrimPrefix(path.Clean("/"+name), "/")
}

// untar reads an archive to its end.
func untar(from io.Reader, each func(archived) error) error {
	for in := tar.NewReader(from); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		isFolder := strings.HasSuffix(header.Name, "/") // an incremental archive has them as files
		if header.FileInfo().Mode().IsRegular() && header.Linkname == "" && !isFolder {
			open := func() (io.ReadCloser, error) { return io.NopCloser(in), nil }
			if err := each(archived{header.Name, exactStamp(header.ModTime, FromArchive), open}); err != nil {
				return err
			}
		}
	}
}

// errSealed marks a password-protected entry.
var errSealed = errors.New("the archive is encrypted")

func unzip(from io.ReaderAt, size int64, each func(archived) error) error {
	in, err := zip.NewReader(from, size)
	if err != nil {
		return err
	}
	var magic [len(zipSpanMagic)]byte
	if _, err := from.ReadAt(magic[:], 0); err != nil {
		return err
	}
	joined := &joinedZip{from: from, next: int64(len(magic))}
	for _, file := range in.File {
		open := file.Open
		if string(magic[:]) == zipSpanMagic {
			if open, err = joined.locate(file); err != nil {
				return err
			}
		}
		if !file.Mode().IsRegular() {
			continue
		}
		if file.Flags&1 != 0 {
			return errSealed
		}
		modified := exactStamp(file.Modified, FromArchive)
		modified.zoneless = file.Modified.Location() == time.UTC // archive/zip uses UTC only if there is no extended timestamp
		if err := each(archived{file.Name, modified, open}); err != nil {
			return err
		}
	}
	return nil
}
