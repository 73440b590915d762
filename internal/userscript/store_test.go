package userscript

import (
	"errors"
	"os"
	"os/exec"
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

func TestDamageCorruptsEveryCopyOfTheLatestBackupOnce(t *testing.T) {
	for name, test := range map[string]struct{ before, backup string }{
		"overwritten copy": {before: "cp 1.db latest.db", backup: "cp 2.db latest.db"},
		"replaced link":    {before: "ln 1.db latest.db", backup: "ln -f 2.db latest.db"},
		"new link":         {before: "true", backup: "ln 2.db latest.db"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			run := func(script string) {
				command := exec.CommandContext(t.Context(), "/bin/sh", "-ec", script)
				command.Dir = dir
				if output, err := command.CombinedOutput(); err != nil {
					t.Fatalf("%s: %v: %s", script, err, output)
				}
			}
			run("printf old >1.db; printf a >log; " + test.before)
			before, err := Store(dir).Files()
			if err != nil {
				t.Fatal(err)
			}
			run("printf 12345 >2.db; printf bcde >>log; " + test.backup) // the log has the same size as the backup
			if _, err := Store(dir).Damage(before); err != nil {
				t.Fatal(err)
			}
			for file, want := range map[string]string{"1.db": "old", "log": "abcde", "2.db": "12245", "latest.db": "12245"} {
				if got, err := os.ReadFile(filepath.Join(dir, file)); err != nil || string(got) != want {
					t.Errorf("%s contains %q, %v, want %q", file, got, err, want)
				}
			}
		})
	}
}
