package drill

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// trimKept makes the data that stays smaller: copies of what is elsewhere in the folder go, and the space that etcd has reserved in its
// write-ahead logs for later writes.
func (d *Drill) trimKept() error {
	work := d.run.WorkDir()
	copies, err := filepath.Glob(filepath.Join(work, remainsPrefix+"*"))
	for _, path := range append(copies, d.checkedCopy()) {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return errors.Join(err, filepath.WalkDir(work, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || filepath.Base(filepath.Dir(path)) != "wal" || !entry.Type().IsRegular():
			return err
		case strings.HasSuffix(path, ".tmp"): // the next segment
			return os.Remove(path)
		}
		return trimZeros(path)
	}))
}

// reservedBlock is the unit in which reserved space is looked for.
const reservedBlock = 64 << 10

// trimZeros cuts a file after its last block with data. One block of zeros stays, which is how etcd knows the end of a log.
func trimZeros(path string) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // nothing was written
	block, end := make([]byte, reservedBlock), int64(0)
	for at := int64(0); ; at += reservedBlock {
		n, err := file.ReadAt(block, at)
		if len(bytes.Trim(block[:n], "\x00")) > 0 {
			end = at + reservedBlock
		}
		if errors.Is(err, io.EOF) {
			return file.Truncate(min(end+reservedBlock, at+int64(n)))
		}
		if err != nil {
			return err
		}
	}
}
