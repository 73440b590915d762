// Package ledgerfile stores the streams of package ledger in files.
package ledgerfile

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Write creates the file and its parent directories, and calls produce with a function that appends one value. If produce fails, the file
// gets no closing line, so reading it returns ledger.ErrIncomplete.
func Write[T ledger.Record | ledger.KeyValue | ledger.Lease](path string, produce func(write func(T) error) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	writer := ledger.NewLineWriter[T](file)
	if err = produce(writer.Append); err == nil {
		err = writer.End()
	}
	return errors.Join(err, file.Close())
}

// Spill provides temporary files for data that does not fit in memory, such as key names and value digests. The files are unlinked as soon
// as they are created, so nothing remains if the process is killed.
type Spill struct {
	Dir   string // the directory for the files; os.TempDir if empty
	files []*os.File
}

// File creates a new temporary file. It can be used as a ledger.Scratch.
func (s *Spill) File() (ledger.Spill, error) {
	file, err := os.CreateTemp(s.Dir, "etcd-drill-judge-")
	if err != nil {
		return nil, err
	}
	s.files = append(s.files, file)
	return file, os.Remove(file.Name())
}

// Close closes all files.
func (s *Spill) Close() error {
	var errs []error
	for _, file := range s.files {
		errs = append(errs, file.Close())
	}
	return errors.Join(errs...)
}
