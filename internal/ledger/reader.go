package ledger

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// ReadEntries returns a stream of the entries that a Writer wrote. Each iteration opens and closes the ledger. If the closing line is
// missing or a line is truncated, the stream ends with an error wrapping ErrIncomplete. Errors include the line number.
func ReadEntries(open func() (io.ReadCloser, error)) Stream[Entry] {
	return readAll[Entry]("ledger", open)
}

// ReadRecords is like ReadEntries, but reads a history written by a LineWriter.
func ReadRecords(open func() (io.ReadCloser, error)) Stream[Record] {
	return readAll[Record]("history", open)
}

// ReadKeyValues is like ReadEntries, but reads a keyspace written by a LineWriter.
func ReadKeyValues(open func() (io.ReadCloser, error)) Stream[KeyValue] {
	return readAll[KeyValue]("keyspace", open)
}

// ReadLeases is like ReadEntries, but reads leases written by a LineWriter.
func ReadLeases(open func() (io.ReadCloser, error)) Stream[Lease] {
	return readAll[Lease]("leases", open)
}

func readAll[T any](name string, open func() (io.ReadCloser, error)) Stream[T] {
	return func(yield func(T, error) bool) {
		var zero T
		r, err := open()
		if err != nil {
			yield(zero, fmt.Errorf("open %s: %w", name, err))
			return
		}
		defer r.Close() //nolint:errcheck // read-only
		if stopped, err := decodeLines(r, yield); err != nil && !stopped {
			yield(zero, fmt.Errorf("read %s: %w", name, err))
		}
	}
}

// decodeLines yields one value per line up to the closing line. stopped reports whether the consumer ended the iteration early.
func decodeLines[T any](r io.Reader, yield func(T, error) bool) (stopped bool, err error) {
	lines := bufio.NewReaderSize(r, bufferBytes)
	for number := 1; ; number++ {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // includes a truncated last line
			err = ErrIncomplete
		}
		if err != nil {
			return false, fmt.Errorf("line %d: %w", number, err)
		}
		if bytes.HasPrefix(line, []byte(closingPrefix)) {
			if _, err := lines.ReadByte(); !errors.Is(err, io.EOF) {
				return false, fmt.Errorf("line %d: %w", number+1, cmp.Or(err, errors.New("unexpected data after the closing line")))
			}
			return false, nil
		}
		var value T
		if err := json.Unmarshal(line, &value); err != nil {
			return false, fmt.Errorf("line %d: %w", number, err)
		}
		if !yield(value, nil) {
			return true, nil
		}
	}
}
