package intake

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/internal/blob"
)

// Backup is a file or a data directory that appears to be a backup, or a path that could not be read.
type Backup struct {
	// Name is the path relative to the listed directory, or the path as it was given.
	Name string
	// Saved is the time from which the backup's age is measured, and SavedSource is the evidence for it. Both are zero if the age is
	// unknown. They are updated as more of the backup is read.
	Saved       time.Time
	SavedSource TimeSource
	// Source is the information read from the database. Its restore point is 0 if the database was not read.
	Source recovery.Source
	// Problem explains why the backup cannot be restored. It is empty for a usable backup.
	Problem string

	path     string // path of the file
	db       string // path of the database; empty until a compressed backup is extracted
	kind     kind
	info     fs.FileInfo
	explicit bool       // a file that the user specified, rather than one found in a directory
	isDir    bool       // a directory that could not be listed
	readErr  error      // why the file or directory could not be read
	split    *splitFile // set if the backup consists of several parts
	warnings []string

	timestamps []timestamp // all evidence for its time, except for the database's content
	listed     timestamp   // its time before anything was extracted or read
	named      time.Time   // the time in its name; zero for none
	inName     nameTime    // the time in Name, which orders the backups of a job
	job        string      // see parsedName

	trial       *unpacker     // the unpacker's state after a trial extraction
	trialErr    error         // the error of the trial extraction
	extractTime time.Duration // the duration of the trial extraction
}

// updateTime applies the age rule to the evidence collected so far.
func (b *Backup) updateTime() {
	if found := backupTime(b.Source, b.timestamps); !found.At.IsZero() {
		b.Saved = found.At
		b.SavedSource = found.Source
	}
}

// list returns the files below a directory, unsorted. A data directory is represented by its database, and a subdirectory that cannot be
// listed by an entry with a readErr. It skips unfinished files and hidden directories, where file servers keep old versions.
func (u *unpacker) list(dir string) (files []*Backup, err error) {
	prefixes := []string{""} // the name of an extracted archive is already recorded
	if u.entries == nil {
		prefixes = datedNames(dir)
	}
	root := dir + string(filepath.Separator) + "." // follows dir if it is a symbolic link
	err = filepath.WalkDir(root, func(fullPath string, entry fs.DirEntry, err error) error {
		name, relErr := filepath.Rel(dir, fullPath)
		name = filepath.ToSlash(name)
		isRootUnreadable := err != nil && fullPath == root
		switch {
		case u.ctx.Err() != nil:
			return context.Cause(u.ctx)
		case relErr != nil || isRootUnreadable:
			return u.fault(recovery.ErrUnreadable, "", errors.Join(relErr, err))
		case len(files) >= maxFiles:
			return u.refuse("a directory with more than %d files; specify a subdirectory or the backup file", maxFiles)
		case err != nil:
			files = append(files, u.newBackup(name, fullPath, prefixes).unlistable(err))
		case entry.IsDir() && fullPath != root && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case entry.IsDir() && isSnapDir(fullPath):
			if backup := u.file(path.Join(name, "db"), filepath.Join(fullPath, "db"), prefixes); backup != nil {
				files = append(files, backup)
			}
			return fs.SkipDir
		case !entry.IsDir() && !hasUnfinishedName(fullPath):
			if backup := u.file(name, fullPath, prefixes); backup != nil {
				files = append(files, backup)
			}
		}
		return nil
	})
	return files, err
}

// newBackup returns a backup with the times found in its names. prefixes are the datedNames of the directory that name is relative to.
func (u *unpacker) newBackup(name, fullPath string, prefixes []string) *Backup {
	parsed := parseName(filepath.ToSlash(name))
	backup := &Backup{
		Name:       name,
		path:       fullPath,
		timestamps: slices.Clone(u.found.timestamps),
		inName:     parsed.last,
		job:        parsed.job,
	}
	var names []string
	for _, prefix := range prefixes {
		names = append(names, path.Join(prefix, name))
	}
	info, err := os.Lstat(fullPath)
	isSymlink := err == nil && info.Mode()&fs.ModeSymlink != 0
	if prefixes == nil || isSymlink { // a link such as latest.db may point to a file with a time in its name
		names = append(names, datedNames(fullPath)...)
	}
	backup.addNames(names)
	backup.updateTime()
	backup.listed = backupTime(recovery.Source{}, backup.timestamps)
	return backup
}

// unreadable records that the file could not be read, and returns b.
func (b *Backup) unreadable(err error) *Backup {
	b.readErr = err
	b.Problem = shell.Escape(err.Error())
	return b
}

// unlistable records that b is a directory that could not be listed, and returns b.
func (b *Backup) unlistable(err error) *Backup {
	b.isDir = true
	return b.unreadable(err)
}

// file describes a regular file. It returns nil for anything else, such as a socket or a symbolic link to a directory. prefixes is nil
// for a file that the user specified directly.
func (u *unpacker) file(name, fullPath string, prefixes []string) *Backup {
	backup := u.newBackup(name, fullPath, prefixes)
	var err error
	if backup.info, err = os.Stat(fullPath); err != nil {
		return backup.unreadable(err)
	}
	if !backup.info.Mode().IsRegular() {
		return nil
	}
	if backup.kind, err = kindOf(fullPath); errors.As(err, new(*fs.PathError)) {
		backup.unreadable(err)
	} else if err != nil {
		backup.Problem = shell.Escape(err.Error())
	}
	if backup.kind == kindDatabase {
		backup.db = fullPath
	}
	modified := u.modified(fullPath, backup.info)
	if filepath.Base(fullPath) == "db" && isSnapDir(filepath.Dir(fullPath)) {
		backup.markDataDirectory()
		if modified, err = u.newestFile(fullPath); err != nil {
			backup.warnings = append(backup.warnings, "part of the data directory cannot be read: "+shell.Escape(err.Error()))
		}
		if modified.At.IsZero() {
			modified = u.modified(fullPath, backup.info)
		}
	}
	backup.timestamps = append(backup.timestamps, modified)
	backup.updateTime()
	backup.listed = backupTime(recovery.Source{}, backup.timestamps)
	return backup
}

// markDataDirectory classifies the database of a data directory, even if it is corrupt.
func (b *Backup) markDataDirectory() {
	b.kind = kindMember
	b.db = b.path
	isRenamed := filepath.Base(filepath.Dir(filepath.Dir(b.path))) != "member" // etcd only uses member/snap/db
	if isRenamed || asideName.MatchString(b.Name) {
		b.kind = kindAside
	}
	if blob.HeldOpen(b.path) {
		b.kind = kindInUse
		b.Problem = "it is in use by a running etcd"
	}
}

// isSnapDir reports whether dir is the "snap" directory of a data directory, regardless of its parent's name.
func isSnapDir(dir string) bool {
	if !isFile(filepath.Join(dir, "db")) {
		return false
	}
	snapshots, _ := filepath.Glob(filepath.Join(globQuoted(dir), "*.snap")) // the pattern is valid
	return len(snapshots) > 0 || strings.HasSuffix(filepath.ToSlash(dir), path.Dir(blob.DBFile)) ||
		isWALDir(filepath.Join(filepath.Dir(dir), "wal"))
}

// isWALDir reports whether a directory contains WAL files.
func isWALDir(dir string) bool {
	logs, _ := filepath.Glob(filepath.Join(globQuoted(dir), "*.wal")) // the pattern is valid
	return len(logs) > 0
}

// globQuoted escapes a path for use in a filepath.Glob pattern.
func globQuoted(dir string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(dir)
}
