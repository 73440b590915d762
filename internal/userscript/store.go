package userscript

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

// Store is a folder with the backups of a user's program.
type Store string

// State tells whether a file was written to.
type State struct {
	size int64
	at   time.Time
}

// Files returns the present files of the store, for Damage.
func (s Store) Files() (map[string]State, error) {
	files := map[string]State{}
	err := filepath.WalkDir(string(s), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return ignoreGone(err)
		}
		info, err := entry.Info()
		if err == nil {
			files[path] = State{info.Size(), info.ModTime()}
		}
		return ignoreGone(err)
	})
	return files, err
}

// ignoreGone ignores that a file is no longer there: processes of the user may go on writing.
func ignoreGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// value is the head of a value that the load has written, and the first byte after it.
var value = regexp.MustCompile(`w\d\d s\d{6} (?s:.)`)

// damagedEach is the share of values that Damage changes: one of so many.
const damagedEach = 5

// written returns the files of the last backup: the new ones or, if it has taken the place of the one before it, those that were changed. A
// program can go on with the files of earlier backups, for example with increments.
func (s Store) written(before map[string]State) (added []string, err error) {
	now, err := s.Files()
	var changed []string
	for path, is := range now {
		if was, old := before[path]; !old {
			added = append(added, path)
		} else if was != is {
			changed = append(changed, path)
		}
	}
	if len(added) == 0 {
		return changed, err
	}
	return added, err
}

// Damage changes a byte of some values in the files of the last backup, or a byte in the middle of a file that shows none, as a packed one.
// It returns how many files it has damaged.
func (s Store) Damage(before map[string]State) (damaged int, err error) {
	written, err := s.written(before)
	if err != nil {
		return 0, err
	}
	for _, path := range written {
		text, err := os.ReadFile(path)
		if err != nil {
			return damaged, err
		}
		if len(text) == 0 {
			continue
		}
		found := value.FindAllIndex(text, -1)
		for i := 0; i < len(found); i += damagedEach {
			text[found[i][1]-1] ^= 1
		}
		if len(found) == 0 {
			text[len(text)/2] ^= 1
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			return damaged, err
		}
		damaged++
	}
	return damaged, nil
}

// RunCut has the program make a backup that breaks off, as on a full disk. tried is false if the program reports success and has written
// nothing to the store. A program that fails may have removed what it had written.
func (p Program) RunCut(ctx context.Context, store Store) (tried bool, err error) {
	before, err := store.Files()
	if err != nil {
		return false, err
	}
	p.Command = Cut(p.Command)
	code, err := p.Run(ctx)
	if err != nil || code != 0 {
		return true, err
	}
	written, err := store.written(before)
	return len(written) > 0, err
}

// cutAt is the size at which a file of a backup that is to be cut ends, in units of 512 bytes. It is smaller than any database of etcd.
const cutAt = "32"

// Cut returns the command so that the files that it writes end early, as on a full disk.
func Cut(command []string) []string {
	return append([]string{"/bin/sh", "-c", `ulimit -f "$0" && exec "$@"`, cutAt}, command...)
}
