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

// ReadEntries returns the entries that a Writer wrote. Each iteration opens the ledger anew and closes it. It ends with an
// error wrapping ErrUnended if the closing line is not there or a line was cut; a malformed line is named by its number.
func ReadEntries(open func() (io.ReadCloser, error)) Stream[Entry] {
	return readAll[Entry]("ledger", open)
}

// ReadRecords returns the history that a LineWriter wrote; its errors are those of ReadEntries.
func ReadRecords(open func() (io.ReadCloser, error)) Stream[Record] {
	return readAll[Record]("history", open)
}

// ReadPairs returns the keyspace that a LineWriter wrote; its errors are those of ReadEntries.
func ReadPairs(open func() (io.ReadCloser, error)) Stream[KeyValue] {
	return readAll[KeyValue]("keyspace", open)
}

// ReadLeases returns the leases that a LineWriter wrote; its errors are those of ReadEntries.
func ReadLeases(open func() (io.ReadCloser, error)) Stream[Lease] {
	return readAll[Lease]("leases", open)
}

func readAll[T any](name string, open func() (io.ReadCloser, error)) Stream[T] {
	return func(yield func(T, error) bool) {
		var zero T
		source, err := open()
		if err != nil {
			yield(zero, fmt.Errorf("open %s: %w", name, err))
			return
		}
		defer source.Close() //nolint:errcheck // only read
		if stopped, err := decodeLines(source, yield); err != nil && !stopped {
			yield(zero, fmt.Errorf("read %s: %w", name, err))
		}
	}
}

// decodeLines yields one value per line up to the closing line. It tells whether the consumer wanted no more.
func decodeLines[T any](source io.Reader, yield func(T, error) bool) (stopped bool, err error) {
	lines := bufio.NewReaderSize(source, bufferBytes)
	for number := 1; ; number++ {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // also after a line that was cut
			err = ErrUnended
		}
		if err != nil {
			return false, fmt.Errorf("line %d: %w", number, err)
		}
		if bytes.HasPrefix(line, []byte(closingPrefix)) {
			if _, err := lines.ReadByte(); !errors.Is(err, io.EOF) {
				return false, fmt.Errorf("line %d: %w", number+1, cmp.Or(err, errors.New("there is more after the closing line")))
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
