package artifacts

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// bbolt grows a database by 16 MiB at a time, which leaves a hole.
func TestSizeOmitsHoles(t *testing.T) {
	const written = 1 << 20
	dir := t.TempDir()
	path := filepath.Join(dir, "db")
	data := make([]byte, written)
	_, _ = rand.Read(data) // never fails. A file system could compress zeros.
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Truncate(64*written), file.Close()); err != nil {
		t.Fatal(err)
	}
	if got := Size(dir); got > 2*written {
		t.Errorf("got %d bytes, want about %d", got, written)
	}
}
