// Package filelock marks files and directories as in use. A lock excludes other processes and other open files of the same process. The
// kernel releases it when the file is closed, however the process exits.
//
// Some file systems have no locks, so nothing on them can be shown to be unused. Remove a file only if Try has locked it, or if StateOf
// returns Free.
//
// All locks are flock(2) locks. Do not change that: earlier releases may be using the same files at the same time.
package filelock

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// ErrHeld indicates that the file is already locked.
var ErrHeld = errors.New("the lock is held by another run")

// Try locks a file exclusively, without waiting. An error other than ErrHeld means that the file cannot be locked at all.
func Try(file *os.File) error { return flock(file, unix.LOCK_EX|unix.LOCK_NB) }

// Wait is like Try, but waits until the lock is free.
func Wait(file *os.File) error { return flock(file, unix.LOCK_EX) }

// Share is like Wait, but does not exclude other callers of Share.
func Share(file *os.File) error { return flock(file, unix.LOCK_SH) }

// Mark is like Wait, for a caller that also works without locks. Its file is safe in that case too, because StateOf returns Unknown.
func Mark(file *os.File) { _ = Wait(file) }

// State says whether a file is in use.
type State int

const (
	// Unknown means that the file cannot be opened, or that its file system has no locks. The file may be in use.
	Unknown State = iota
	// Held means that the file is locked.
	Held
	// Free means that the file is not locked, or does not exist.
	Free
)

// StateOf tests the lock on a file. It briefly takes a shared lock, so concurrent calls do not affect each other.
func StateOf(path string) State {
	file, err := os.Open(path)
	if err == nil {
		defer file.Close() //nolint:errcheck // read-only
		err = flock(file, unix.LOCK_SH|unix.LOCK_NB)
	}
	switch {
	case err == nil || errors.Is(err, fs.ErrNotExist):
		return Free
	case errors.Is(err, ErrHeld):
		return Held
	}
	return Unknown
}

func flock(file *os.File, how int) error {
	for {
		err := unix.Flock(int(file.Fd()), how)
		if errors.Is(err, unix.EWOULDBLOCK) {
			return ErrHeld
		}
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
