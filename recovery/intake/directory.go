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
	// Source is what was read from the database. Its restore point is 0 if nothing was read.
	Source recovery.Source
	// Problem says why the backup cannot be restored. It is empty for a usable backup.
	Problem string

	path     string // of the file
	db       string // path of the database; empty until a compressed backup is extracted
	kind     kind
	info     fs.FileInfo
	isDir    bool       // a directory that could not be listed
	readErr  error      // why the file or directory could not be read
	split    *splitFile // set if the backup consists of several parts
	warnings []string

	stamps []stamp   // all evidence for its time, except for the database's content
	listed stamp     // its time before anything was extracted or read
	named  time.Time // the time in its name; zero for none
	inName nameTime  // the time in Name, which orders the backups of a job
	job    string    // see parsedName

	opened *unpacking    // the state after it was extracted for comparison
	err    error         // of that extraction
	took   time.Duration // by that extraction
}

// updateTime applies the age rule to the evidence collected so far.
func (b *Backup) updateTime() {
	if found := backupTime(b.Source, b.stamps); !found.At.IsZero() {
		b.Saved = found.At
		b.SavedSource = found.Source
	}
}

// list returns the files below a directory, unsorted. A data directory is represented by its database, and a subdirectory that cannot be
// listed by an entry with a readErr. It skips unfinished files and hidden directories, where file servers keep old versions.
func (u *unpacking) list(dir string) (files []*Backup, err error) {
	prefixes := []string{""} // the name of an extracted archive is already recorded
	if u.entries == nil {
		prefixes = datedNames(dir)
	}
	root := dir + string(filepath.Separator) + "." // follows dir if it is a symbolic link
	err = filepath.WalkDir(root, func(full string, found fs.DirEntry, err error) error {
		name, relErr := filepath.Rel(dir, full)
		name = filepath.ToSlash(name)
		switch {
		case u.ctx.Err() != nil:
			return context.Cause(u.ctx)
		case relErr != nil || err != nil && full == root:
			return u.fault(recovery.ErrUnreadable, "", errors.Join(relErr, err))
		case len(files) >= maxFiles:
			return u.refuse("a directory with more than %d files; specify a subdirectory or the backup file", maxFiles)
		case err != nil:
			files = append(files, u.newBackup(name, full, prefixes).unlistable(err))
		case found.IsDir() && full != root && strings.HasPrefix(found.Name(), "."):
			return fs.SkipDir
		case found.IsDir() && holdsMember(full):
			if one := u.file(path.Join(name, "db"), filepath.Join(full, "db"), prefixes); one != nil {
				files = append(files, one)
			}
			return fs.SkipDir
		case !found.IsDir() && !hasUnfinishedName(full):
			if one := u.file(name, full, prefixes); one != nil {
				files = append(files, one)
			}
		}
		return nil
	})
	return files, err
}

// newBackup returns a backup with the evidence that its names give. prefixes are the datedNames of the directory that name is relative to.
func (u *unpacking) newBackup(name, full string, prefixes []string) *Backup {
	parsed := parseName(filepath.ToSlash(name))
	one := &Backup{
		Name:   name,
		path:   full,
		stamps: slices.Clone(u.found.stamps),
		inName: parsed.last,
		job:    parsed.job,
	}
	var names []string
	for _, prefix := range prefixes {
		names = append(names, path.Join(prefix, name))
	}
	if info, err := os.Lstat(full); prefixes == nil || err == nil && info.Mode()&fs.ModeSymlink != 0 {
		names = append(names, datedNames(full)...)
	}
	one.addNames(names)
	one.updateTime()
	one.listed = backupTime(recovery.Source{}, one.stamps)
	return one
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
func (u *unpacking) file(name, full string, prefixes []string) *Backup {
	one := u.newBackup(name, full, prefixes)
	var err error
	if one.info, err = os.Stat(full); err != nil {
		return one.unreadable(err)
	}
	if !one.info.Mode().IsRegular() {
		return nil
	}
	if one.kind, err = kindOf(full); errors.As(err, new(*fs.PathError)) {
		one.unreadable(err)
	} else if err != nil {
		one.Problem = shell.Escape(err.Error())
	}
	if one.kind == kindDatabase {
		one.db = full
	}
	modified := u.modified(full, one.info)
	if filepath.Base(full) == "db" && holdsMember(filepath.Dir(full)) {
		one.markDataDirectory()
		if modified, err = u.newestFile(full); err != nil {
			one.warnings = append(one.warnings, "part of the data directory cannot be read: "+shell.Escape(err.Error()))
		}
		if modified.At.IsZero() {
			modified = u.modified(full, one.info)
		}
	}
	one.stamps = append(one.stamps, modified)
	one.updateTime()
	one.listed = backupTime(recovery.Source{}, one.stamps)
	return one
}

// markDataDirectory classifies the database of a data directory, even if it is corrupt.
func (b *Backup) markDataDirectory() {
	b.kind = kindMember
	b.db = b.path
	if filepath.Base(filepath.Dir(filepath.Dir(b.path))) != "member" || asideName.MatchString(b.Name) { // etcd only uses "member"
		b.kind = kindAside
	}
	if blob.HeldOpen(b.path) {
		b.kind = kindInUse
		b.Problem = "a running etcd uses it"
	}
}

// holdsMember reports whether dir is the "snap" directory of a data directory, whatever its parent is called.
func holdsMember(dir string) bool {
	if !isFile(filepath.Join(dir, "db")) {
		return false
	}
	snapshots, _ := filepath.Glob(filepath.Join(globQuoted(dir), "*.snap")) // the pattern is valid
	return len(snapshots) > 0 || strings.HasSuffix(filepath.ToSlash(dir), path.Dir(blob.DBFile)) ||
		isLog(filepath.Join(filepath.Dir(dir), "wal"))
}

// isLog reports whether a directory contains WAL files.
func isLog(dir string) bool {
	logs, _ := filepath.Glob(filepath.Join(globQuoted(dir), "*.wal")) // the pattern is valid
	return len(logs) > 0
}

// globQuoted escapes a path for use in a filepath.Glob pattern.
func globQuoted(dir string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(dir)
}
