package phase

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// trimKept shrinks the data that is kept after a run. It removes redundant database copies and the space that etcd preallocated in its WAL
// files.
func (d *Drill) trimKept() (err error) {
	work := d.run.WorkDir()
	for _, path := range append(glob.In(work, DBCopyPrefix+"*"), d.CheckedCopy()) {
		err = errors.Join(err, filetree.RemoveAll(path))
	}
	return errors.Join(err, filetree.Walk(work, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isWALFile := filepath.Base(filepath.Dir(path)) == "wal" && entry.Type().IsRegular()
		if !isWALFile {
			return nil
		}
		if strings.HasSuffix(path, ".tmp") { // the preallocated next segment
			return os.Remove(path)
		}
		return trimZeros(path)
	}))
}

// trimBlockSize is the granularity with which trimZeros looks for preallocated space.
const trimBlockSize = 64 << 10

// trimZeros truncates a file after its last block with data. It leaves one block of zeros, which marks the end of a WAL for etcd.
func trimZeros(path string) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // there is no buffered data
	block := make([]byte, trimBlockSize)
	end := int64(0)
	for offset := int64(0); ; offset += trimBlockSize {
		n, err := file.ReadAt(block, offset)
		if len(bytes.Trim(block[:n], "\x00")) > 0 {
			end = offset + trimBlockSize
		}
		if errors.Is(err, io.EOF) {
			return file.Truncate(min(end+trimBlockSize, offset+int64(n)))
		}
		if err != nil {
			return err
		}
	}
}

// DBCopyPrefix is the file name prefix of the database copies that are made before the runbook runs.
const DBCopyPrefix = "remains-"
