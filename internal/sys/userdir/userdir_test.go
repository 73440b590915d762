package userdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAUserWithoutAHomeHasFoldersAllTheSame(t *testing.T) {
	temp, file := t.TempDir(), filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{envState, envCache, "XDG_STATE_HOME", "XDG_CACHE_HOME"} {
		t.Setenv(name, "")
	}
	t.Setenv("TMPDIR", temp)
	for _, home := range []string{"", file} { // a home below a file cannot be made
		t.Setenv("HOME", home)
		for kind, find := range map[string]func() (string, error){"state": State, "cache": Cache} {
			dir, err := find()
			if err != nil || !strings.HasPrefix(dir, temp) || filepath.Base(dir) != kind {
				t.Errorf("home %q: got %q, %v", home, dir, err)
			}
		}
	}
	own, err := filepath.Glob(filepath.Join(temp, "etcd-drill-*"))
	if err != nil || len(own) != 1 {
		t.Fatalf("got %q, %v", own, err)
	}
	if err := os.Chmod(own[0], 0o777); err != nil {
		t.Fatal(err)
	}
	if _, err := State(); err == nil || !strings.Contains(err.Error(), envState) {
		t.Errorf("a folder that others may write to was taken: %v", err)
	}
}
