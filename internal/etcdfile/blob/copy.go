package blob

import (
	"errors"
	"io"
)

const (
	// chunkBytes is large enough to make the cost of a system call negligible, and small enough to stay in the CPU's cache.
	chunkBytes = 256 << 10
	// chunksInFlight is the number of chunks by which hashing may lag behind copying.
	chunksInFlight = 8
)

// CopyAndHash is like io.Copy, but also writes the data to hash. Hashing takes about as long as copying, so it runs in another goroutine.
// hash is complete when CopyAndHash returns.
func CopyAndHash(out io.Writer, hash *TrailingHash, in io.Reader) (size int64, err error) {
	free := make(chan []byte, chunksInFlight)
	for range chunksInFlight {
		free <- make([]byte, chunkBytes)
	}
	filled := make(chan []byte, chunksInFlight)
	hashed := make(chan struct{})
	go func() {
		defer close(hashed)
		for chunk := range filled {
			hash.Write(chunk) //nolint:errcheck // it never fails
			free <- chunk[:chunkBytes]
		}
	}()
	defer func() {
		close(filled)
		<-hashed
	}()
	for {
		chunk := <-free
		n, readErr := in.Read(chunk)
		filled <- chunk[:n]
		size += int64(n)
		if _, err := out.Write(chunk[:n]); err != nil {
			return size, err
		}
		if errors.Is(readErr, io.EOF) {
			return size, nil
		}
		if readErr != nil {
			return size, readErr
		}
	}
}
