// Package writable removes directory trees in which a user's code has made directories read-only.
package writable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Grant gives the owner all permissions on root and the directories below it, as far as it can. It does not follow links.
func Grant(root string) {
	const all = 0o700
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil //nolint:nilerr // continue with the other directories
		}
		if info, err := entry.Info(); err == nil && info.Mode()&all != all {
			_ = os.Chmod(path, info.Mode()|all) // the removal reports what remains
		}
		return nil
	})
}

// RemoveAll is like os.RemoveAll, but also removes the current user's read-only directories.
func RemoveAll(path string) error {
	if err := os.RemoveAll(path); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	Grant(path)
	return os.RemoveAll(path)
}
