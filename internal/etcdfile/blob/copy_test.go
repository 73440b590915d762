package blob

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"
)

func TestCopyAndHash(t *testing.T) {
	for _, size := range []int{0, 1, chunkBytes, 3*chunksInFlight*chunkBytes + 17} {
		data := make([]byte, size)
		rand.NewChaCha8([32]byte{}).Read(data) //nolint:errcheck // it never fails
		var out bytes.Buffer
		hash := NewTrailingHash()
		n, err := CopyAndHash(&out, hash, iotest.DataErrReader(bytes.NewReader(data)))
		if err != nil || n != int64(size) || !bytes.Equal(out.Bytes(), data) {
			t.Errorf("%d bytes: got %d bytes and error %v, want an identical copy", size, n, err)
		}
		if want := fmt.Sprintf("%x", sha256.Sum256(data)); hash.Digest() != want {
			t.Errorf("%d bytes: got digest %s, want %s", size, hash.Digest(), want)
		}
	}
}

func TestCopyAndHashReturnsErrors(t *testing.T) {
	errRead := errors.New("input/output error")
	if _, err := CopyAndHash(io.Discard, NewTrailingHash(), iotest.ErrReader(errRead)); !errors.Is(err, errRead) {
		t.Errorf("got %v, want %v", err, errRead)
	}
	reader, closed := io.Pipe()
	reader.CloseWithError(io.ErrShortWrite)
	if _, err := CopyAndHash(closed, NewTrailingHash(), bytes.NewReader([]byte("data"))); !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("got %v, want %v", err, io.ErrShortWrite)
	}
}
