package ledger

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
)

// closingLine is the last line of every stream on disk. It shows that the stream was not truncated. It needs no entry count, because a
// missing entry is detected anyway: it leaves a gap in its worker's sequence numbers, and a revision that no write explains.
const (
	closingLine   = `{"end":"complete"}`
	closingPrefix = `{"end":`
)

// bufferBytes is the size of the buffers for reading and writing streams.
const bufferBytes = 64 << 10

// LineWriter writes values as JSON lines. It is not safe for concurrent use. Once the underlying writer has failed, every call returns that
// error.
type LineWriter[T Entry | Record | KeyValue | Lease] struct {
	out     *bufio.Writer
	encoder *json.Encoder
}

// NewLineWriter returns a LineWriter that writes to w.
func NewLineWriter[T Entry | Record | KeyValue | Lease](w io.Writer) *LineWriter[T] {
	out := bufio.NewWriterSize(w, bufferBytes)
	return &LineWriter[T]{out: out, encoder: json.NewEncoder(out)}
}

// Append writes one value.
func (w *LineWriter[T]) Append(value T) error {
	if err := w.encoder.Encode(value); err != nil {
		return fmt.Errorf("write %T: %w", value, err)
	}
	return nil
}

// End writes the closing line and flushes. Reading a stream without that line returns ErrIncomplete.
func (w *LineWriter[T]) End() error {
	_, err := w.out.WriteString(closingLine + "\n")
	if err = errors.Join(err, w.out.Flush()); err != nil {
		return fmt.Errorf("write closing line: %w", err)
	}
	return nil
}

var errClosed = errors.New("the ledger is already closed")

// Writer writes a workload's entries in the order of the Append calls. It is safe for concurrent use. Entries reach the underlying writer
// when the buffer is full or Flush is called. The caller should call Flush at least every 100 ms and is responsible for syncing the file.
type Writer struct {
	mu     sync.Mutex
	lines  *LineWriter[Entry]
	closed bool
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{lines: NewLineWriter[Entry](w)} }

// Append writes one entry.
func (w *Writer) Append(e Entry) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return errClosed
	}
	return w.lines.Append(e)
}

// Flush writes all buffered entries to the underlying writer.
func (w *Writer) Flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lines.out.Flush()
}

// End writes the closing line and flushes. Append fails afterwards. The closing line marks the ledger as complete, so call End only after
// every worker has returned.
func (w *Writer) End() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return w.lines.out.Flush()
	}
	w.closed = true
	return w.lines.End()
}
