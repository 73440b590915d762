package phase

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestTrimZerosRemovesPreallocatedSpace(t *testing.T) {
	wal := append(bytes.Repeat([]byte("entry"), 50_000), 0, 0, 0)
	for name, preallocated := range map[string]int{"preallocated": 10 << 20, "not preallocated": 0} {
		path := filepath.Join(t.TempDir(), "0.wal")
		if err := os.WriteFile(path, append(bytes.Clone(wal), make([]byte, preallocated)...), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := trimZeros(path); err != nil {
			t.Fatal(err)
		}
		kept, err := os.ReadFile(path)
		if err != nil || !bytes.HasPrefix(kept, wal) || len(kept) > len(wal)+2*trimBlockSize {
			t.Errorf("%s: got %d bytes, want the %d-byte WAL and at most two blocks of padding (error: %v)", name, len(kept), len(wal), err)
		}
	}
}
