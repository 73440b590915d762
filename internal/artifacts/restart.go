package artifacts

import (
	"os"
	"path/filepath"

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
