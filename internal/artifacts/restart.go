package artifacts

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// EventRetesting is logged by the run that follows a restart. Its text is the name of the runbook.
const EventRetesting EventName = "retesting"

// restartDir is the name of the subdirectory that Restart returns.
const restartDir = "restart"

// Restart returns the directory of the first run of a runbook that was tested again because it had only restarted the members.
func (f Folder) Restart() Folder { return Folder(filepath.Join(string(f), restartDir)) }

// MoveToRestart moves the finished run, whose report is r, to Restart. The next run then uses the directory, so that its result is the one
// that every reader finds.
func (f Folder) MoveToRestart(r report.Report) error {
	entries, err := os.ReadDir(string(f))
	if err != nil {
		return err
	}
	restart := f.Restart()
	if err := os.Mkdir(string(restart), 0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		if err := os.Rename(filepath.Join(string(f), entry.Name()), filepath.Join(string(restart), entry.Name())); err != nil {
			return err
		}
	}
	r.Folder = string(restart)
	return restart.writeReport(r)
}

// HasOnlyRestart reports whether the directory is as MoveToRestart leaves it.
func (f Folder) HasOnlyRestart() bool {
	entries, err := os.ReadDir(string(f))
	return err == nil && len(entries) == 1 && exists(f.Restart().report())
}

// Reopen is like Make, for a directory that has only the run in Restart.
func (f Folder) Reopen(notify func(Event)) (*Events, error) {
	log, err := os.OpenFile(f.Events(), os.O_EXCL|os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("reopen the run directory: %w", err)
	}
	_ = unix.Flock(int(log.Fd()), unix.LOCK_EX) // as in Make
	return &Events{Out: log, Notify: notify}, nil
}
