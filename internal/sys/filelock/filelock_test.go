package filelock

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestLockLastsUntilTheFileIsClosed(t *testing.T) {
	for name, lock := range map[string]func(*os.File) error{
		"Try":                Try,
		"Wait":               Wait,
		"Mark":               func(file *os.File) error { Mark(file); return nil },
		"an earlier release": func(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX) },
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "lock")
			expectState(t, path, Free)
			holder, holderErr := os.Create(path)
			other, otherErr := os.Create(path)
			if err := errors.Join(holderErr, otherErr, lock(holder)); err != nil {
				t.Fatal(err)
			}
			expectState(t, path, Held)
			if err := Try(other); !errors.Is(err, ErrHeld) {
				t.Errorf("got %v, want %v", err, ErrHeld)
			}
			if err := errors.Join(holder.Close(), other.Close()); err != nil {
				t.Fatal(err)
			}
			expectState(t, path, Free)
		})
	}
}

func TestLockThatCannotBeTestedIsNotFree(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	if err := os.Symlink(path, path); err != nil { // not even root can open it
		t.Fatal(err)
	}
	expectState(t, path, Unknown)
}

func expectState(t *testing.T, path string, want State) {
	t.Helper()
	if got := StateOf(path); got != want {
		t.Errorf("got state %d, want %d", got, want)
	}
}
