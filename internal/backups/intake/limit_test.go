package intake

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestEntryAboveTheLimitIsNotExtracted(t *testing.T) {
	const limit = 1 << 20
	var archive bytes.Buffer
	writer := tar.NewWriter(&archive)
	headerErr := writer.WriteHeader(&tar.Header{Name: "0.wal", Size: limit + 1})
	_, writeErr := writer.Write(make([]byte, limit+1))
	path := filepath.Join(t.TempDir(), "wal.tar")
	if err := errors.Join(headerErr, writeErr, writer.Close(), os.WriteFile(path, archive.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	var written int64
	_, err := Extract(t.Context(), Offer{Path: path, Dir: t.TempDir(), MaxBytes: limit, Progress: func(bytes int64) { written = bytes }})
	if !errors.Is(err, recovery.ErrTooLarge) || written > 0 {
		t.Errorf("got %v after %d bytes, want %v before any write", err, written, recovery.ErrTooLarge)
	}
}

func TestHugeEntryIsNotSkimmed(t *testing.T) {
	var archive bytes.Buffer
	path := filepath.Join(t.TempDir(), "host.tar")
	headerErr := tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "unrelated", Size: 1 << 40})
	if err := errors.Join(headerErr, os.WriteFile(path, archive.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := Extract(t.Context(), Offer{Path: path, Dir: t.TempDir()}); !errors.Is(err, recovery.ErrTooLarge) {
		t.Errorf("got %v, want %v", err, recovery.ErrTooLarge)
	}
}
