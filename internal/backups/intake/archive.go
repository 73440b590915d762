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

// archive records where an extracted archive came from and what its entries are called. Received.UnpackCommand uses it to build a shell
// command that extracts the backup from the archive.
type archive struct {
	// relPath is the archive's path relative to the path that the user specified. It is empty if the user specified the archive itself.
	relPath string
	// storedNames maps the relative path of each extracted file to its name as stored in the archive.
	storedNames map[string]string
}

// archiveEntry is a regular file in an archive.
type archiveEntry struct {
	storedName string // the name as stored in the archive
	modTime    timestamp
	size       uint64 // as the archive declares it
	open       func() (io.ReadCloser, error)
}

// path returns a relative path that cannot escape the extraction directory. Some Windows tools write backslashes into zip archives.
func (a archiveEntry) path() string {
	name := a.storedName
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
			entry := archiveEntry{storedName: header.Name, modTime: exactTimestamp(header.ModTime, FromArchive), open: open}
			entry.size = uint64(header.Size)
			if err := visit(entry); err != nil {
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
	// An archive that starts with the span marker was split by "zip -s" and then concatenated. Its central directory contains offsets that
	// are relative to the original parts, so file.Open would read from the wrong position. joinedZip instead walks through the local
	// headers, which requires it to see every entry, including the ones that are skipped below.
	wasSplit := string(magic[:]) == zipSpanMagic
	joined := &joinedZip{from: from, next: int64(len(magic))}
	for _, file := range in.File {
		open := file.Open
		if wasSplit {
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
		modTime := exactTimestamp(file.Modified, FromArchive)
		modTime.zoneless = file.Modified.Location() == time.UTC // archive/zip uses UTC only if there is no extended timestamp
		if err := visit(archiveEntry{storedName: file.Name, modTime: modTime, size: file.UncompressedSize64, open: open}); err != nil {
			return err
		}
	}
	return nil
}
