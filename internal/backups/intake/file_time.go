package intake

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

var (
	// dayDirectories matches a path that ends in, or directly below, nested directories such as 2026/12/17.
	dayDirectories = regexp.MustCompile(`/20\d\d/\d\d/\d\d(/[^/]+)?$`)
	// datedDirectory matches the name of a directory that was created for a single backup, such as backup-2026-12-17, after its time has
	// been replaced by "#".
	datedDirectory = regexp.MustCompile(`(?i)^(?:[-_. ]|etcd|kubeadm|backups?|snapshots?|#)+$`)
)

// datedNames returns the parts of a path that may contain the backup's time: one for the path as given and one for the target of its
// symbolic links.
func datedNames(given string) []string {
	var names []string
	if absolute, err := filepath.Abs(given); err == nil { // an error is reported when the file is read
		given = absolute
	}
	names = append(names, datedName(given))
	if target, err := filepath.EvalSymlinks(given); err == nil { // likewise
		names = append(names, datedName(target))
	}
	return slices.Compact(names)
}

// datedName returns the last element of an absolute path, preceded by its directory if the directory's name is essentially a date. Other
// directories, such as /srv/cluster-2024-01-05, do not date the files in them.
func datedName(file string) string {
	file = filepath.ToSlash(file)
	if days := dayDirectories.FindString(file); days != "" {
		return days
	}
	dir := path.Base(path.Dir(file))
	if parsed := parseName(dir); parsed.time.isKnown() && !parsed.time.isEpoch && datedDirectory.MatchString(parsed.job) {
		return path.Join(dir, path.Base(file))
	}
	return path.Base(file)
}

// addNames records the times in the names under which a backup was found.
func (b *Backup) addNames(names []string) {
	now := time.Now()
	for _, name := range slices.Compact(names) {
		if found := parseName(name).time; found.isKnown() {
			b.timestamps = append(b.timestamps, found.timestamp(now))
			if b.reportedNameTime.IsZero() {
				b.reportedNameTime = found.at
			}
		}
	}
}

// modTime returns a file's modification time or, inside an archive, the time of its entry.
func (u *unpacker) modTime(file string, info fs.FileInfo) timestamp {
	if u.inArchive() {
		return u.entryTimes[file]
	}
	return exactTimestamp(info.ModTime(), FromModified)
}

// newestFile returns the time of the newest file in the data directory that contains the database db. etcd writes its WAL before the
// database, and an idle member may not write the database for days.
func (u *unpacker) newestFile(db string) (newest timestamp, err error) {
	snap := filepath.Dir(db)
	for _, dir := range []string{snap, filepath.Join(snap, "..", "wal")} {
		entries, listErr := os.ReadDir(dir)
		if !errors.Is(listErr, fs.ErrNotExist) {
			err = errors.Join(err, listErr)
		}
		for _, entry := range entries {
			file := filepath.Join(dir, entry.Name())
			info, statErr := os.Stat(file)
			if statErr != nil {
				err = errors.Join(err, statErr)
			} else if s := u.modTime(file, info); info.Mode().IsRegular() && s.At.After(newest.At) {
				newest = s
			}
		}
	}
	return newest, err
}
