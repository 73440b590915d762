package drill

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestTrimZerosRemovesPreallocatedSpace(t *testing.T) {
	log := append(bytes.Repeat([]byte("entry"), 50_000), 0, 0, 0)
	for name, reserved := range map[string]int{"reserved": 10 << 20, "nothing reserved": 0} {
		path := filepath.Join(t.TempDir(), "0.wal")
		if err := os.WriteFile(path, append(bytes.Clone(log), make([]byte, reserved)...), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := trimZeros(path); err != nil {
			t.Fatal(err)
		}
		kept, err := os.ReadFile(path)
		if err != nil || !bytes.HasPrefix(kept, log) || len(kept) > len(log)+2*trimBlockSize {
			t.Errorf("%s: %d of %d bytes are kept, %v", name, len(kept), len(log), err)
		}
	}
}
