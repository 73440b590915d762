package worker

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/internal/blob"
)

// copySource copies a source, and refuses what cannot be a database.
func copySource(source recovery.Source, path string) (_ *recovery.Source, err error) {
	out, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if err := readSource(&source, out); err != nil {
		return nil, err
	}
	return &source, blob.CheckExtent(out, &source)
}

// readSource reads a source once, copies it to out, and fills in its size and digest. It refuses another file than the one whose digest was
// known, and one with a wrong hash.
func readSource(source *recovery.Source, out io.Writer) error {
	in, err := blob.OpenSource(source.Path)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // only read
	body, known := blob.NewTrailingHash(), source.SHA256
	source.SizeBytes, err = io.Copy(io.MultiWriter(out, body), in)
	var failed *fs.PathError
	if errors.As(err, &failed) && failed.Op == "read" { // and not the writing of the copy
		return &recovery.SourceError{Path: source.Path, Fault: recovery.ErrUnreadable, Cause: err}
	}
	if err != nil {
		return err
	}
	if source.SHA256 = body.Whole(); known != "" && known != source.SHA256 {
		return &recovery.SourceError{
			Path: source.Path, Fault: recovery.ErrSourceChanged, Why: fmt.Sprintf("its SHA-256 was %s and is %s", known, source.SHA256),
		}
	}
	if fault, why := body.Fault(source.SizeBytes); source.Hashed() && fault != nil {
		return &recovery.SourceError{Path: source.Path, Fault: fault, Why: why}
	}
	return nil
}
