package userscript

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"io"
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

// FileState identifies a file's contents at one point in time.
type FileState struct {
	size    int64
	modTime time.Time
	// digest is the digest of the file, and plainDigest that of its decompressed contents. Both are zero if the file is unreadable.
	digest, plainDigest [sha256.Size]byte
}

// stateOf returns the current state of a regular file.
func stateOf(path string, info fs.FileInfo) (FileState, error) {
	state := FileState{size: info.Size(), modTime: info.ModTime()}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrPermission) {
		return state, nil
	}
	state.size = int64(len(data)) // a backup tool may have appended to the file since info was read
	state.digest = sha256.Sum256(data)
	state.plainDigest = sha256.Sum256(decompressed(data))
	return state, err
}

// decompressed returns the contents of gzip data. It returns any other data unchanged.
func decompressed(data []byte) []byte {
	reader, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return data
	}
	plain, err := io.ReadAll(reader)
	if err != nil {
		return data
	}
	return plain
}

// Files returns the current state of each regular file in the store, by path. Pass the result to Damage after the next backup.
func (s Store) Files() (map[string]FileState, error) {
	files := map[string]FileState{}
	err := filepath.WalkDir(string(s), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return ignoreNotExist(err)
		}
		info, err := entry.Info()
		var state FileState
		if err == nil {
			state, err = stateOf(path, info)
		}
		if err == nil {
			files[path] = state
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

// writtenFiles returns the files that have been created or modified since the file states in before were recorded. An earlier backup that
// was merely renamed is not among them.
func (s Store) writtenFiles(before map[string]FileState) (map[string]FileState, error) {
	files, err := s.Files()
	earlier := slices.Collect(maps.Values(before))
	maps.DeleteFunc(files, func(_ string, state FileState) bool { return slices.Contains(earlier, state) })
	return files, err
}

// withoutRotated returns the files that are not copies of earlier files, or all of them if the backup only repeats earlier contents.
func withoutRotated(files, before map[string]FileState) map[string]FileState {
	earlier := map[[sha256.Size]byte]bool{}
	for _, state := range before {
		earlier[state.plainDigest] = true
	}
	fresh := maps.Clone(files)
	maps.DeleteFunc(fresh, func(_ string, state FileState) bool { return earlier[state.plainDigest] })
	if len(fresh) == 0 {
		return files
	}
	return fresh
}

// latestFiles returns the files of the backup that was taken after the file states in before were recorded.
//
// These are the new files, and the overwritten files that hold a backup, such as latest.db. Files that were appended to are ignored,
// because a backup tool can keep adding increments to earlier backups. If there are no new files, all modified files are returned.
func (s Store) latestFiles(before map[string]FileState) ([]string, error) {
	files, err := s.writtenFiles(before)
	if err != nil {
		return nil, err
	}
	files = withoutRotated(files, before)
	var latest, modified []string
	var newStates []FileState
	for path, state := range files {
		if _, existed := before[path]; existed {
			modified = append(modified, path)
		} else {
			latest = append(latest, path)
			newStates = append(newStates, state)
		}
	}
	if len(latest) == 0 {
		return modified, nil
	}
	for _, path := range modified {
		data, err := os.ReadFile(path)
		if ignoreNotExist(err) != nil {
			return nil, err
		}
		old := before[path]
		wasAppendedTo := old.size > 0 && int64(len(data)) >= old.size && sha256.Sum256(data[:old.size]) == old.digest
		if err == nil && !wasAppendedTo && holdsBackup(data, newStates) {
			latest = append(latest, path)
		}
	}
	return latest, nil
}

// holdsBackup reports whether an overwritten file holds a backup rather than, for example, an index. It does if it contains the workload's
// values, is a copy of a new file, or is larger than all new files.
func holdsBackup(data []byte, newFiles []FileState) bool {
	digest := sha256.Sum256(data)
	return workloadValue.Match(decompressed(data)) ||
		slices.ContainsFunc(newFiles, func(file FileState) bool { return file.digest == digest }) ||
		!slices.ContainsFunc(newFiles, func(file FileState) bool { return file.size >= int64(len(data)) })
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
	written, err := store.writtenFiles(before)
	return len(written) > 0, err
}

// truncateBlocks is the file size limit for a truncated backup, in 512-byte blocks. It is smaller than any etcd database.
const truncateBlocks = "32"

// WithFileSizeLimit wraps a command with a file size limit, so that the files that it writes are truncated, as on a full disk.
func WithFileSizeLimit(command []string) []string {
	return append([]string{"/bin/sh", "-c", `ulimit -f "$0" && exec "$@"`, truncateBlocks}, command...)
}
