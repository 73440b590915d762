package folder

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

// The symbolic link makes the copy fail halfway.
func TestFailedCopyLeavesNoDataDirectory(t *testing.T) {
	root, err := Open(t.TempDir())
	check(t, err)
	d, err := root.NewDisk("d1")
	check(t, err)
	source := t.TempDir()
	check(t, os.MkdirAll(filepath.Join(source, "a", "b"), 0o700))
	check(t, os.WriteFile(filepath.Join(source, "a", "file"), []byte("content"), 0o640))
	check(t, os.Symlink("file", filepath.Join(source, "a", "link")))
	if err := d.copyIn(t.Context(), source); err == nil {
		t.Error("a symbolic link was copied")
	}
	if entries, err := os.ReadDir(d.dir); err != nil || len(entries) != 0 {
		t.Errorf("got %v, %v, want an empty disk after a failed copy", entries, err)
	}
	check(t, os.Remove(filepath.Join(source, "a", "link")))
	check(t, d.copyIn(t.Context(), source))
	info, err := os.Stat(filepath.Join(d.Data(), "a", "file"))
	check(t, err)
	original, err := os.Stat(filepath.Join(source, "a", "file")) // its mode depends on the umask
	check(t, err)
	if info.Mode() != original.Mode() {
		t.Errorf("got mode %s, want %s", info.Mode(), original.Mode())
	}
}

func TestSymlinksCannotEscapeDataDirectory(t *testing.T) {
	root, err := Open(t.TempDir())
	check(t, err)
	d, err := root.NewDisk("d1")
	check(t, err)
	secret := filepath.Join(t.TempDir(), "secret")
	check(t, os.WriteFile(secret, []byte("secret"), 0o600))
	check(t, os.Mkdir(d.Data(), 0o700))
	check(t, os.Symlink(secret, filepath.Join(d.Data(), "link")))
	check(t, os.Symlink(filepath.Dir(secret), filepath.Join(d.Data(), "folder")))
	for _, path := range []string{"link", "folder/secret"} {
		if err := d.Fetch(t.Context(), path, io.Discard); err == nil {
			t.Errorf("%s was read", path)
		}
		if err := d.Put(t.Context(), path, os.DevNull); err == nil {
			t.Errorf("%s was written", path)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
