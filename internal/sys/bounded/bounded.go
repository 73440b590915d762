// Package bounded reads whole files and streams, up to a limit. docs/limits.md states the limits.
package bounded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/dustin/go-humanize"
)

// Limit is the size in bytes of the largest input that is read.
type Limit int64

const (
	// Text is for what people write: configuration, certificates and lists.
	Text Limit = 4 << 20
	// Record is for what programs write: reports, journals, logs, responses and the kernel's tables.
	Record Limit = 256 << 20
	// Binary is for executables, and for the backups of a test cluster.
	Binary Limit = 8 << 30
)

// ErrTooLarge means that an input exceeds its limit.
var ErrTooLarge = errors.New("larger than the limit")

// Err returns the error for an input that exceeds the limit.
func (l Limit) Err() error { return fmt.Errorf("%w of %s", ErrTooLarge, humanize.IBytes(uint64(l))) }

// ReadFile is like os.ReadFile, but fails with ErrTooLarge beyond the limit. It does not read a regular file that is too large. Pipes
// and devices, whose size is unknown, are never read beyond Record.
func ReadFile(path string, limit Limit) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	var data []byte
	switch {
	case !info.Mode().IsRegular() || info.Size() == 0: // the files in /proc have no size
		data, err = ReadAll(file, min(limit, Record))
	case info.Size() > int64(limit):
		err = limit.Err()
	default:
		buffer := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
		_, err = buffer.ReadFrom(limit.Reader(file))
		data = buffer.Bytes()
	}
	if errors.Is(err, ErrTooLarge) {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return data, err
}

// ReadAll is like io.ReadAll, but fails with ErrTooLarge beyond the limit.
func ReadAll(r io.Reader, limit Limit) ([]byte, error) {
	data, err := io.ReadAll(limit.Reader(r))
	if errors.Is(err, ErrTooLarge) {
		return nil, err
	}
	return data, err
}

// Reader returns a reader that fails with ErrTooLarge if r has more than the limit.
func (l Limit) Reader(r io.Reader) io.Reader {
	return &reader{rest: io.LimitedReader{R: r, N: int64(l) + 1}, limit: l}
}

type reader struct {
	rest  io.LimitedReader
	limit Limit
}

func (r *reader) Read(p []byte) (int, error) {
	n, err := r.rest.Read(p)
	if r.rest.N == 0 {
		return max(n-1, 0), r.limit.Err()
	}
	return n, err
}
