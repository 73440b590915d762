package userdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFallbackWithoutHomeDirectory(t *testing.T) {
	temp := t.TempDir()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{StateVariable, envCache, "XDG_STATE_HOME", "XDG_CACHE_HOME"} {
		t.Setenv(name, "")
	}
	t.Setenv("TMPDIR", temp)
	for _, home := range []string{"", file} { // no directory can be created under a file
		t.Setenv("HOME", home)
		for kind, find := range map[string]func() (string, error){"state": State, "cache": Cache} {
			dir, err := find()
			if err != nil || !strings.HasPrefix(dir, temp) || filepath.Base(dir) != kind {
				t.Errorf("home %q: got %q, %v; want a %s directory under %s", home, dir, err, kind, temp)
			}
		}
	}
	private, err := filepath.Glob(filepath.Join(temp, "etcd-drill-*"))
	if err != nil || len(private) != 1 {
		t.Fatalf("got %q, %v; want one directory", private, err)
	}
	if err := os.Chmod(private[0], 0o777); err != nil {
		t.Fatal(err)
	}
	if _, err := State(); err == nil || !strings.Contains(err.Error(), StateVariable) {
		t.Errorf("world-writable directory: got %v, want an error that mentions %s", err, StateVariable)
	}
}
