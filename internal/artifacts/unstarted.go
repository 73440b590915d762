package artifacts

import (
	"errors"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// WriteUnstarted stores the report of a run that could not start in a new run directory, so that History lists it and Prune recognizes it.
// If the directory is not empty, the error wraps ErrNotEmpty.
func WriteUnstarted(path, runID string, r report.Report) error {
	folder, events, err := Make(path, nil)
	if err != nil {
		return err
	}
	events.Run = runID
	r.Folder = path
	return errors.Join(events.Emit(EventOpened, "run %s, not started", runID), events.Close(), folder.WriteReport(r))
}
