package userscript

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// Store is the directory to which the user's backup command writes its backups.
type Store string

// FileState is a file's size and modification time, which reveal whether the file was written to.
type FileState struct {
	size    int64
	modTime time.Time
}

// Files returns the current state of each regular file in the store, by path. Pass the result to Damage after the next backup.
func (s Store) Files() (map[string]FileState, error) {
	files := map[string]FileState{}
	err := filepath.WalkDir(string(s), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return ignoreNotExist(err)
		}
		info, err := entry.Info()
		if err == nil {
			files[path] = FileState{size: info.Size(), modTime: info.ModTime()}
		}
		return ignoreNotExist(err)
	})
	return files, err
}

// ignoreNotExist returns nil for fs.ErrNotExist, because the user's processes may still be changing the store.
func ignoreNotExist(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// workloadValue matches the prefix of a value that the workload wrote, such as "w01 s000042 ", and the first byte after that prefix.
var workloadValue = regexp.MustCompile(`w\d\d s\d{6} (?s:.)`)

// corruptEvery sets the share of values that Damage changes: one in every corruptEvery.
const corruptEvery = 5

// changedFiles returns the files that have been created or modified since the file states in before were recorded.
func (s Store) changedFiles(before map[string]FileState) (newFiles, modifiedFiles []string, err error) {
	current, err := s.Files()
	earlier := slices.Collect(maps.Values(before))
	for path, state := range current {
		switch _, existed := before[path]; {
		case slices.Contains(earlier, state): // unchanged, or an earlier backup that was renamed by a rotation
		case existed:
			modifiedFiles = append(modifiedFiles, path)
		default:
			newFiles = append(newFiles, path)
		}
	}
	return newFiles, modifiedFiles, err
}

// latestFiles returns the files of the backup that was taken after the file states in before were recorded.
//
// Normally these are the new files and their copies, such as an overwritten latest.db. Other modified files are ignored, because a backup
// tool can keep appending to the files of earlier backups, for example with increments. If there are no new files, the backup has
// overwritten an earlier one, and the modified files are returned.
func (s Store) latestFiles(before map[string]FileState) ([]string, error) {
	newFiles, modifiedFiles, err := s.changedFiles(before)
	if err != nil || len(newFiles) == 0 {
		return modifiedFiles, err
	}
	latest := slices.Clone(newFiles)
	for _, path := range modifiedFiles {
		isCopy, err := isCopyOfAny(path, newFiles)
		if ignoreNotExist(err) != nil {
			return nil, err
		}
		if isCopy {
			latest = append(latest, path)
		}
	}
	return latest, nil
}

// isCopyOfAny reports whether a file has the same contents as one of the originals.
func isCopyOfAny(path string, originals []string) (bool, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return false, err
	}
	for _, original := range originals {
		originalData, err := os.ReadFile(original)
		if err != nil {
			return false, err
		}
		if bytes.Equal(data, originalData) {
			return true, nil
		}
	}
	return false, nil
}

// Damage corrupts the latest backup, and returns the number of files that it changed. before is the result of Files before that backup.
//
// It flips a bit in some of the workload's values. In a file without recognizable values, such as a compressed file, it flips a bit in
// the middle.
func (s Store) Damage(before map[string]FileState) (damaged int, err error) {
	paths, err := s.latestFiles(before)
	if err != nil {
		return 0, err
	}
	var seen []fs.FileInfo
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return damaged, err
		}
		if slices.ContainsFunc(seen, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
			continue // a hard link: flipping the same bits again would repair the file
		}
		seen = append(seen, info)
		data, err := os.ReadFile(path)
		if err != nil {
			return damaged, err
		}
		if len(data) == 0 {
			continue
		}
		matches := workloadValue.FindAllIndex(data, -1)
		for i := 0; i < len(matches); i += corruptEvery {
			matchEnd := matches[i][1]
			data[matchEnd-1] ^= 1 // the first byte after the value's prefix
		}
		if len(matches) == 0 {
			data[len(data)/2] ^= 1
		}
		if err := overwrite(path, data); err != nil {
			return damaged, err
		}
		damaged++
	}
	return damaged, nil
}

// overwrite replaces the contents of a file, even if the file is read-only, and keeps its mode.
func overwrite(path string, data []byte) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.Mode()&0o200 != 0 {
		return os.WriteFile(path, data, 0o600)
	}
	return errors.Join(os.Chmod(path, info.Mode()|0o200), os.WriteFile(path, data, 0o600), os.Chmod(path, info.Mode()))
}

// RunTruncated runs the backup command so that its writes fail partway, as on a full disk. tried is false if the command succeeded without
// writing to the store. A failed command always counts as an attempt, because it may have removed its partial output.
func (s Script) RunTruncated(ctx context.Context, store Store) (tried bool, err error) {
	before, err := store.Files()
	if err != nil {
		return false, err
	}
	s.Command = WithFileSizeLimit(s.Command)
	code, err := s.Run(ctx)
	if err != nil || code != 0 {
		return true, err
	}
	newFiles, modifiedFiles, err := store.changedFiles(before)
	return len(newFiles)+len(modifiedFiles) > 0, err
}

// truncateBlocks is the file size limit for a truncated backup, in 512-byte blocks. It is smaller than any etcd database.
const truncateBlocks = "32"

// WithFileSizeLimit wraps a command with a file size limit, so that the files that it writes are truncated, as on a full disk.
func WithFileSizeLimit(command []string) []string {
	return append([]string{"/bin/sh", "-c", `ulimit -f "$0" && exec "$@"`, truncateBlocks}, command...)
}
