package replay

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

func existsError(path string) error {
	return problem.Next(fmt.Errorf("%s: %w", shell.Path(path), fs.ErrExist), "Specify a new file")
}

// publish gives a finished file its final name durably. It never replaces a file.
func publish(from, to string) error {
	err := os.Link(from, to)
	if err != nil && !errors.Is(err, fs.ErrExist) { // the file system may have no hard links
		err = copyNew(from, to)
	}
	if errors.Is(err, fs.ErrExist) {
		return existsError(to)
	}
	if err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(to))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func copyNew(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	if err = errors.Join(err, out.Sync(), out.Close()); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	return nil
}
