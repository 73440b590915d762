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

// archive contains the details that a printed command needs to extract one file.
type archive struct {
	inside string            // the archive's path relative to the given directory; empty if the archive itself was given
	names  map[string]string // entry names, by extracted path
}

// archiveEntry is a regular file in an archive.
type archiveEntry struct {
	listed   string // the name as stored in the archive
	modified timestamp
	open     func() (io.ReadCloser, error)
}

// path returns a relative path that cannot escape the extraction directory. Some Windows tools write backslashes into zip archives.
func (a archiveEntry) path() string {
	name := a.listed
	if !strings.Contains(name, "/") {
		name = strings.ReplaceAll(name, `\`, "/")
	}
	return strings.TrimPrefix(path.Clean("/"+name), "/")
}

// untar calls visit for each regular file in a tar archive.
func untar(from io.Reader, visit func(archiveEntry) error) error {
	for in := tar.NewReader(from); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		isDir := strings.HasSuffix(header.Name, "/") // incremental archives store directories as files
		if header.FileInfo().Mode().IsRegular() && header.Linkname == "" && !isDir {
			open := func() (io.ReadCloser, error) { return io.NopCloser(in), nil }
			if err := visit(archiveEntry{header.Name, exactTimestamp(header.ModTime, FromArchive), open}); err != nil {
				return err
			}
		}
	}
}

// errEncrypted is returned for a password-protected archive entry.
var errEncrypted = errors.New("the archive is encrypted")

// unzip calls visit for each regular file in a zip archive.
func unzip(from io.ReaderAt, size int64, visit func(archiveEntry) error) error {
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
		if file.Flags&zipFlagEncrypted != 0 {
			return errEncrypted
		}
		modified := exactTimestamp(file.Modified, FromArchive)
		modified.zoneless = file.Modified.Location() == time.UTC // archive/zip uses UTC only if there is no extended timestamp
		if err := visit(archiveEntry{file.Name, modified, open}); err != nil {
			return err
		}
	}
	return nil
}
