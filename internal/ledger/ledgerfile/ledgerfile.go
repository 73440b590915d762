// Package ledgerfile keeps streams of package ledger in files.
package ledgerfile

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Write makes a file, and the folders on the way, and calls produce with the function that adds to it. After an error of produce the
// stream reads as unended.
func Write[T ledger.Record | ledger.KeyValue | ledger.Lease](path string, produce func(write func(T) error) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	lines := ledger.NewLineWriter[T](file)
	if err = produce(lines.Append); err == nil {
		err = lines.End()
	}
	return errors.Join(err, file.Close())
}

// Spill makes temporary files for what does not fit into memory: names of keys and digests of values. The files have no name, so nothing is
// left of them when the program is killed.
type Spill struct {
	Dir   string // the system's for temporary files if empty
	files []*os.File
}

// File makes one more file.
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
	var failures []error
	for _, file := range s.files {
		failures = append(failures, file.Close())
	}
	return errors.Join(failures...)
}
