package ledger

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
)

// closing is the line that ends every stream on disk. It holds no count: an entry that was removed leaves a gap in the numbers of its
// worker, and its changes in the history are then explained by no write.
const (
	closing       = `{"end":"complete"}`
	closingPrefix = `{"end":`
)

// bufferBytes is the size of the buffers for reading and writing streams.
const bufferBytes = 64 << 10

// LineWriter writes values as JSON lines. It is not safe for concurrent use. After the writer below has failed, every call returns its
// error.
type LineWriter[T Entry | Record | KeyValue | Lease] struct {
	out   *bufio.Writer
	lines *json.Encoder
}

// NewLineWriter returns a LineWriter on w.
func NewLineWriter[T Entry | Record | KeyValue | Lease](w io.Writer) *LineWriter[T] {
	out := bufio.NewWriterSize(w, bufferBytes)
	return &LineWriter[T]{out: out, lines: json.NewEncoder(out)}
}

// Append writes one value.
func (w *LineWriter[T]) Append(value T) error {
	if err := w.lines.Encode(value); err != nil {
		return fmt.Errorf("write %T: %w", value, err)
	}
	return nil
}

// End writes the closing line and flushes; without it the stream reads as unended.
func (w *LineWriter[T]) End() error {
	_, err := w.out.WriteString(closing + "\n")
	if err = errors.Join(err, w.out.Flush()); err != nil {
		return fmt.Errorf("end stream: %w", err)
	}
	return nil
}

var errEnded = errors.New("the ledger is already ended")

// Writer is a LineWriter for the entries of a load, in the order of the calls. It is safe for concurrent use. Entries reach the writer
// below when the buffer is full or Flush is called; the owner calls Flush at least each 100 ms and syncs the file itself.
type Writer struct {
	mu    sync.Mutex
	lines *LineWriter[Entry]
	ended bool
}

// NewWriter returns a Writer on w.
func NewWriter(w io.Writer) *Writer { return &Writer{lines: NewLineWriter[Entry](w)} }

// Append writes one entry.
func (w *Writer) Append(e Entry) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended {
		return errEnded
	}
	return w.lines.Append(e)
}

// Flush hands everything that was appended to the writer below.
func (w *Writer) Flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lines.out.Flush()
}

// End writes the closing line and flushes. Nothing can be appended afterwards. A ledger without this line reads as
// unended, so End is called only when every worker has returned.
func (w *Writer) End() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended {
		return w.lines.out.Flush()
	}
	w.ended = true
	return w.lines.End()
}
