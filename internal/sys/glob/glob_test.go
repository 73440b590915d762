package glob

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestInTakesTheDirectoryLiterally(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"p", "[prod]", "[", "*", "?", `a\b`} {
		dir := filepath.Join(root, name)
		want := []string{filepath.Join(dir, "0.wal")}
		if err := os.MkdirAll(want[0], 0o700); err != nil {
			t.Fatal(err)
		}
		if got := In(dir, "*.wal"); !slices.Equal(got, want) {
			t.Errorf("In(%q) = %q, want %q", dir, got, want)
		}
	}
}
