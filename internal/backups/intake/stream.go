package intake

import (
	"context"
	"io"
)

// pipeBytes is the buffer size for reading a stream.
const pipeBytes = 256 << 10

// interruptible returns a reader for a stream that fails once the context is done, even if open or a read is blocked, as with a named pipe
// that has no writer. The blocked call is abandoned. The caller must call cleanup.
func interruptible(ctx context.Context, open func() (io.Reader, error)) (body io.Reader, cleanup func()) {
	reader, writer := io.Pipe()
	stop := context.AfterFunc(ctx, func() { _ = writer.CloseWithError(context.Cause(ctx)) }) // never fails
	go func() {
		stream, err := open()
		if err == nil {
			_, err = io.CopyBuffer(writer, struct{ io.Reader }{stream}, make([]byte, pipeBytes))
		}
		if closer, ok := stream.(io.Closer); ok {
			_ = closer.Close() // read-only file
		}
		_ = writer.CloseWithError(err) // never fails; a nil error signals EOF
	}()
	return reader, func() {
		stop()
		_ = reader.Close() // never fails
	}
}
