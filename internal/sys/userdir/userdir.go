// Package userdir finds the folders that etcd-drill has for a user. Only programs and test suites call it.
package userdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The variables that name the folders.
const (
	envState = "ETCD_DRILL_STATE_DIR"
	envCache = "ETCD_DRILL_CACHE_DIR"
)

// State returns the folder with the records of this user's runs.
func State() (string, error) {
	if dir := os.Getenv(envState); dir != "" {
		return dir, nil
	}
	if dir := os.Getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "etcd-drill"), nil
	}
	home, err := os.UserHomeDir()
	if err == nil {
		home = filepath.Join(home, ".local", "state", "etcd-drill")
	}
	return usable(home, "state", envState)
}

// Cache returns the folder with the programs of etcd that were built from source.
func Cache() (string, error) {
	if dir := os.Getenv(envCache); dir != "" {
		return dir, nil
	}
	dir, err := os.UserCacheDir()
	if err == nil {
		dir = filepath.Join(dir, "etcd-drill")
	}
	return usable(dir, "cache", envCache)
}

// usable returns the folder if this user can write to it, and otherwise one in the temporary folder: services and containers often run
// as a user without a home.
func usable(dir, kind, variable string) (string, error) {
	if dir != "" && os.MkdirAll(dir, 0o700) == nil && unix.Access(dir, unix.W_OK) == nil {
		return dir, nil
	}
	own := filepath.Join(os.TempDir(), fmt.Sprintf("etcd-drill-%d", os.Getuid()))
	err := os.MkdirAll(filepath.Join(own, kind), 0o700)
	var found unix.Stat_t
	if err == nil {
		err = unix.Lstat(own, &found)
	}
	if err == nil && (int(found.Uid) != os.Getuid() || found.Mode&(unix.S_IFMT|0o022) != unix.S_IFDIR) {
		err = errors.New("others may write to " + own)
	}
	if err != nil {
		return "", fmt.Errorf("find %s directory: this user has no usable home, and %w; set %s", kind, err, variable)
	}
	return filepath.Join(own, kind), nil
}
