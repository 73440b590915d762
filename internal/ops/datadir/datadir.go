// Package datadir replaces the data of an etcd member without ever deleting it, and puts it back on request. The process may be killed,
// and the machine may lose power, at any time: etcd then starts on the complete old data, starts on the complete new data, or refuses to
// start.
//
// A restore or an undo is a job, which goes through these calls:
//
//	dir, err := datadir.Open(layout)
//	dir.Stage(ctx, request, restore) // or StageUndo; etcd may still be running
//	                                 // stop etcd
//	dir.Commit(ctx)                  // or Abort
//	                                 // start etcd
//	dir.Finish()
//
// A journal records the progress. To continue the job in Status.Pending, call Commit and Finish, regardless of its phase.
//
// The journal, the staged data and the replaced data are stored in the subdirectory etcd-drill of the data directory. A separate WAL
// directory has such a subdirectory for the staged WAL. Data is therefore moved by renaming, even if these directories are mount points.
// Only a replaced WAL that is on a different file system is copied.
//
// Commit swaps the old and the new member directory atomically if both are complete and contain the WAL, and the file system supports it.
// Otherwise it moves the files one at a time, while two guard files prevent etcd from starting (guarded.go). In both cases, it holds etcd's
// own file locks until it has finished.
package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

var (
	// ErrBusy indicates that another process has called Open on the same data directory.
	ErrBusy = errors.New("another restore is running on this data directory")
	// ErrLocked indicates that a process, usually etcd, has locked the database or the WAL.
	ErrLocked = errors.New("the member's data is in use")
	// ErrLayout indicates that the directories are arranged in a way that does not allow a safe exchange.
	ErrLayout = errors.New("unsupported directory layout")
	// ErrNotDataDir indicates that the data directory is really a part of a member's data.
	ErrNotDataDir = errors.New("not a data directory")
	// ErrPending indicates that an unfinished job prevents the operation.
	ErrPending = errors.New("an earlier restore or undo has not finished")
	// ErrNoJob indicates that no job is ready for the operation.
	ErrNoJob = errors.New("no restore or undo is in progress")
	// ErrCompleted indicates that this restore plan has already been applied.
	ErrCompleted = errors.New("this restore plan has already been applied")
	// ErrNothingToUndo indicates that the journal has no restore that can be undone.
	ErrNothingToUndo = errors.New("there is no restore to undo")
	// ErrChanged indicates that something else has changed the data directory while it was open.
	ErrChanged = errors.New("the data directory has changed since the command started")
	// ErrIncomplete indicates that the data that a job would put in place is missing or incomplete.
	ErrIncomplete = errors.New("the replacement data is incomplete")
)

// Dir is a data directory that is locked against other restores. It is not safe for concurrent use.
type Dir struct {
	paths
	owner   owner
	user    *User // nil if etcd's user is unknown
	lock    *os.File
	journal journal
	created []string // the directories that were missing, parents first

	// Tests set these fields.
	noExchange bool   // behave as on a file system that cannot exchange directories
	afterStep  func() // called after each change on disk
}

// Open locks the data directory against other restores, and removes the temporary files of an interrupted run. It returns ErrBusy if the
// directory is already open. etcd may be running. A missing data directory is created, and Close removes it again if it is still empty.
func Open(layout Layout) (*Dir, error) { return open(layout, nil) }

func open(layout Layout, user *User) (_ *Dir, err error) {
	p, err := layout.resolve()
	if err != nil {
		return nil, err
	}
	d := &Dir{paths: p, user: user}
	if d.owner, err = p.findOwner(user); err != nil {
		return nil, err
	}
	if err := d.makeDir(d.data); err != nil {
		d.removeEmptyDirs()
		return nil, fmt.Errorf("create the data directory: %w", err)
	}
	if d.lock, err = lockDirectory(d.data); err != nil {
		return nil, err
	}
	if d.journal, err = readJournal(d.journalPath()); err == nil {
		err = d.removeTemporary()
	}
	if err != nil {
		return nil, errors.Join(err, d.lock.Close())
	}
	return d, nil
}

// Close removes temporary files and releases the lock. An unfinished job stays in the journal.
func (d *Dir) Close() error {
	err := d.removeTemporary()
	d.removeEmptyDirs()
	return errors.Join(err, d.lock.Close())
}

// CheckUnchanged returns ErrChanged if the data directory or the journal has been removed or replaced since Open.
func (d *Dir) CheckUnchanged() error {
	hasJournal := d.journal.Pending != nil || len(d.journal.History) > 0
	if !isAt(d.lock, d.data) || exists(d.journalPath()) != hasJournal {
		return ErrChanged
	}
	return nil
}

// TempDir returns a private directory on the data directory's file system. Close removes it, and so does the next Open after a crash.
func (d *Dir) TempDir() (string, error) {
	if err := d.makeDir(d.store()); err != nil {
		return "", err
	}
	path := filepath.Join(d.store(), tempName)
	return path, os.MkdirAll(path, 0o700)
}

// removeTemporary removes the files that the journal does not refer to. None of them has ever been a member's data.
func (d *Dir) removeTemporary() error {
	paths := []string{filepath.Join(d.store(), tempName), d.journalPath() + newSuffix}
	paths = append(paths, d.slot(stagingName+discardedSuffix).roots()...)
	if d.journal.Pending == nil {
		paths = append(paths, d.slot(stagingName).roots()...)
	}
	for _, path := range paths {
		if !exists(path) {
			continue // on a read-only file system, even the removal of a missing file fails
		}
		if err := filetree.RemoveAll(path); err != nil {
			return fmt.Errorf("remove temporary files: %w", err)
		}
		d.step()
	}
	return nil
}

// removeEmptyDirs removes the directories that were created for a job that did not take place.
func (d *Dir) removeEmptyDirs() {
	if d.journal.Pending != nil || len(d.journal.History) > 0 {
		return
	}
	for _, path := range slices.Backward(append(slices.Clone(d.created), d.stores()...)) {
		removeIfEmpty(path)
	}
}

// step marks a change on disk, after which tests simulate a crash or a full disk. It does nothing outside tests.
func (d *Dir) step() {
	if d.afterStep != nil {
		d.afterStep()
	}
}

// Status describes a member's data and the jobs that have changed it.
type Status struct {
	// DB is the path of the member's database, or "" if there is none.
	DB string
	// HasWAL reports whether the WAL directory contains a WAL.
	HasWAL bool
	// WALMismatch is set if the job that is in effect used a separate WAL directory and the layout has none, or the reverse.
	WALMismatch bool
	// Guards lists the files that an interrupted exchange has left to keep etcd from starting. They may outlast the journal.
	Guards []string
	// Pending is the unfinished job, or nil.
	Pending *Job
	// History lists the finished jobs, oldest first.
	History []Job
}

// Inspect returns the status of a data directory without locking, creating or changing anything.
func Inspect(layout Layout) (Status, error) {
	p, err := layout.resolve()
	if err != nil {
		return Status{}, err
	}
	j, err := readJournal(p.journalPath())
	if err != nil {
		return Status{}, err
	}
	if _, err := os.Stat(p.live().db()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Status{}, err
	}
	return p.status(j), nil
}

// Status returns the current status.
func (d *Dir) Status() Status { return d.status(d.journal) }

func (p paths) status(j journal) Status {
	content := p.live().content()
	status := Status{HasWAL: content.WAL, Guards: p.guards()}
	if content.DB {
		status.DB = p.live().db()
	}
	for _, r := range j.History {
		status.History = append(status.History, p.job(r))
		if r.inEffect() {
			status.WALMismatch = p.checkSameLayout(r) != nil
		}
	}
	if j.Pending != nil {
		status.Pending = new(p.job(*j.Pending))
		if j.Pending.Phase != Staged {
			status.WALMismatch = p.checkSameLayout(*j.Pending) != nil
		}
	}
	return status
}

// Completed reports whether the restore that is in effect according to the journal has the given plan.
func (s Status) Completed(plan string) bool {
	last, found := s.Undoable()
	return found && last.Plan == plan
}

// Undoable returns the restore that StageUndo would undo: the latest one that has not been undone. After an undo, that is the restore
// before the undone one, so a caller that must be safe to run twice checks the last job in History first.
func (s Status) Undoable() (Job, bool) {
	for _, j := range slices.Backward(s.History) {
		if j.inEffect() {
			return j, true
		}
	}
	return Job{}, false
}
