package userscript

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestDamageCorruptsOnlyTheLatestBackupAfterARotation(t *testing.T) {
	dir := t.TempDir()
	latest := filepath.Join(dir, "latest")
	previous := filepath.Join(dir, "previous")
	if err := os.WriteFile(latest, []byte("old"), 0o400); err != nil {
		t.Fatal(err)
	}
	before, err := Store(dir).Files()
	if err := errors.Join(err, os.Rename(latest, previous), os.WriteFile(latest, []byte("12345"), 0o400)); err != nil {
		t.Fatal(err)
	}
	if _, err := Store(dir).Damage(before); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{previous: "old", latest: "12245"} {
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s contains %q, %v, want %q", path, got, err, want)
		}
	}
}
