package artifacts

import (
	"errors"
	"io/fs"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// RemoveNeedlessLogs removes the logs of the user's scripts if the run has passed without a warning or an accepted finding. They can have
// secrets that no masker recognizes. They are not evidence, and such a report does not refer to them.
func (f Folder) RemoveNeedlessLogs(r report.Report) error {
	if r.Result() != report.Passed || len(render.Warnings(r)) > 0 || len(r.Verdict.Known) > 0 {
		return nil
	}
	var errs []error
	for _, log := range []string{f.RunbookLog(), f.BackupLog(), f.RestoreLog(), f.VerifyLog()} {
		if err := os.Remove(log); !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
