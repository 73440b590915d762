package userscript

import (
	"bytes"
	"cmp"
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
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// Store is the directory to which the user's backup command writes its backups.
type Store string

// FileState identifies a file's contents at one point in time.
type FileState struct {
	size    int64
	modTime time.Time
	// digest is the digest of the file, and plainDigest that of its decompressed contents. Both are zero if the file is unreadable.
	digest, plainDigest [sha256.Size]byte
	// hasValues is set if the decompressed contents include values of the workload, and isBinary if they are not text.
	hasValues, isBinary bool
}

// stateOf returns the current state of a regular file.
func stateOf(path string, info fs.FileInfo) (FileState, error) {
	state := FileState{size: info.Size(), modTime: info.ModTime()}
	data, err := bounded.ReadFile(path, bounded.Binary)
	if errors.Is(err, fs.ErrPermission) {
		return state, nil
	}
	state.size = int64(len(data)) // a backup tool may have appended to the file since info was read
	state.digest = sha256.Sum256(data)
	plain, digest := decompressed(data)
	state.plainDigest = digest
	state.hasValues = workloadValue.Match(plain)
	state.isBinary = !utf8.Valid(plain)
	return state, err
}

// isPrefixOf reports whether data starts with the file's contents, as it does after the file has been appended to.
func (f FileState) isPrefixOf(data []byte) bool {
	return f.size > 0 && int64(len(data)) >= f.size && sha256.Sum256(data[:f.size]) == f.digest
}

// decompressed returns the start of the contents of gzip data, and the digest of all contents. Any other data is returned unchanged, and
// so is data whose contents exceed bounded.Binary.
func decompressed(data []byte) (start []byte, digest [sha256.Size]byte) {
	const startBytes = 64 << 20
	if reader, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		hash := sha256.New()
		contents := io.TeeReader(bounded.Binary.Reader(reader), hash)
		start, startErr := io.ReadAll(io.LimitReader(contents, startBytes))
		if _, err := io.Copy(io.Discard, contents); err == nil && startErr == nil {
			return start, [sha256.Size]byte(hash.Sum(nil))
		}
	}
	return data, sha256.Sum256(data)
}

// Files returns the current state of each regular file in the store, by path. Pass the result to Damage after the next backup.
func (s Store) Files(ctx context.Context) (map[string]FileState, error) {
	files := map[string]FileState{}
	err := filepath.WalkDir(string(s), func(path string, entry fs.DirEntry, err error) error {
		if err = cmp.Or(context.Cause(ctx), err); err != nil || !entry.Type().IsRegular() {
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
func (s Store) writtenFiles(ctx context.Context, before map[string]FileState) (map[string]FileState, error) {
	files, err := s.Files(ctx)
	return withoutUnchanged(files, before), err
}

// withoutUnchanged returns the files whose states are not among those in before.
func withoutUnchanged(files, before map[string]FileState) map[string]FileState {
	earlier := slices.Collect(maps.Values(before))
	changed := maps.Clone(files)
	maps.DeleteFunc(changed, func(_ string, state FileState) bool { return slices.Contains(earlier, state) })
	return changed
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
func (s Store) latestFiles(ctx context.Context, before map[string]FileState) ([]string, error) {
	files, err := s.writtenFiles(ctx, before)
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
		data, err := bounded.ReadFile(path, bounded.Binary)
		if ignoreNotExist(err) != nil {
			return nil, err
		}
		if err == nil && !before[path].isPrefixOf(data) && holdsBackup(data, newStates) {
			latest = append(latest, path)
		}
	}
	return latest, nil
}

// holdsBackup reports whether an overwritten file holds a backup rather than, for example, an index. It does if it contains the workload's
// values, is a copy of a new file, or is larger than all new files.
func holdsBackup(data []byte, newFiles []FileState) bool {
	digest := sha256.Sum256(data)
	plain, _ := decompressed(data)
	return workloadValue.Match(plain) ||
		slices.ContainsFunc(newFiles, func(file FileState) bool { return file.digest == digest }) ||
		!slices.ContainsFunc(newFiles, func(file FileState) bool { return file.size >= int64(len(data)) })
}

// Damage corrupts the latest backup, and returns the number of files that it changed. before is the result of Files before that backup.
//
// It flips a bit in some of the workload's values. In a file without recognizable values, such as a compressed file, it flips a bit in
// the middle.
func (s Store) Damage(ctx context.Context, before map[string]FileState) (damaged int, err error) {
	paths, err := s.latestFiles(ctx, before)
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
		data, err := bounded.ReadFile(path, bounded.Binary)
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

// minBinaryBackup is the size from which a binary file without recognizable values counts as a compressed or encrypted backup.
const minBinaryBackup = 4096

// Lost returns the name of a backup's file if the store no longer has that backup, and "" if it does. before and after are the results of
// Files around the run that took the backup. The backup may have been renamed, copied, compressed with gzip or appended to since then.
//
// A backup's format is unknown, so its files are those with values of the workload and large binary ones, or else the largest file. Logs
// and checksum files are not among them. The backup is lost if none of its files remains.
func (s Store) Lost(ctx context.Context, before, after map[string]FileState) (name string, err error) {
	written := withoutRotated(withoutUnchanged(after, before), before)
	if len(written) == 0 { // the previous run's backup is the latest
		written = after
	}
	current, err := s.Files(ctx)
	if err != nil || len(written) == 0 {
		return "", err
	}
	largest := func(paths []string) string {
		return slices.MaxFunc(paths, func(a, b string) int { return cmp.Compare(written[a].size, written[b].size) })
	}
	all := slices.Sorted(maps.Keys(written))
	paths := slices.DeleteFunc(slices.Clone(all), func(path string) bool { return !written[path].looksLikeBackup() })
	if len(paths) == 0 {
		paths = []string{largest(all)}
	}
	if slices.ContainsFunc(paths, func(path string) bool { return written[path].remains(path, current) }) {
		return "", nil
	}
	return filepath.Rel(string(s), largest(paths))
}

func (f FileState) looksLikeBackup() bool {
	return f.hasValues || f.isBinary && f.size >= minBinaryBackup
}

// remains reports whether the contents of the file, which was at path, are among the current files.
func (f FileState) remains(path string, current map[string]FileState) bool {
	for _, other := range current {
		if other.plainDigest == f.plainDigest {
			return true
		}
	}
	data, err := bounded.ReadFile(path, bounded.Binary)
	return err == nil && f.isPrefixOf(data)
}

// ErrNotTruncated means that a backup command has written a file that exceeds its file size limit.
var ErrNotTruncated = errors.New("the file size limit did not affect the process that writes the backup")

// RunTruncated runs the backup command so that its writes fail partway, as on a full disk. tried is false if the command succeeded without
// writing to the store. A failed command always counts as an attempt, because it may have removed its partial output. The error is
// ErrNotTruncated if the command succeeded and the limit had no effect, for example because a server wrote the file.
func (s Script) RunTruncated(ctx context.Context, store Store) (tried bool, err error) {
	before, err := store.Files(ctx)
	if err != nil {
		return false, err
	}
	s.Command = WithFileSizeLimit(s.Command)
	result, err := s.Run(ctx)
	if err != nil || !result.Success() {
		return true, err
	}
	written, err := store.writtenFiles(ctx, before)
	var exceeded, truncated bool
	for path, file := range withoutRotated(written, before) {
		_, existed := before[path] // a process from an earlier run has no limit, and may append to its files
		exceeded = exceeded || !existed && file.size > truncateBytes
		truncated = truncated || file.size == truncateBytes
	}
	if err == nil && exceeded && !truncated {
		err = ErrNotTruncated
	}
	return len(written) > 0, err
}

// truncateBytes is the file size limit for a truncated backup. It is smaller than any etcd database.
const truncateBytes = 16 << 10

// WithFileSizeLimit wraps a command with a file size limit, so that the files that it writes are truncated, as on a full disk.
func WithFileSizeLimit(command []string) []string {
	const blockBytes = 512 // the unit of ulimit
	return append([]string{"/bin/sh", "-c", `ulimit -f "$0" && exec "$@"`, strconv.Itoa(truncateBytes / blockBytes)}, command...)
}
