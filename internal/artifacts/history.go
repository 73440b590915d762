package artifacts

import (
	"cmp"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// History reads the results of all runs under a directory. Subdirectories without a readable result are skipped.
func History(dir string) (report.History, error) {
	var runs []report.RunSummary
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		f := Folder(path)
		var summary report.RunSummary
		var comparison report.Comparison
		if r, err := f.readReport(); err == nil {
			summary = r.Past()
		} else if ReadJSON(f.Comparison(), &comparison) == nil {
			summary = comparison.Past()
		} else {
			return nil
		}
		summary.Folder = path
		if events, err := ReadEvents(f.Events()); summary.At.IsZero() && err == nil && len(events) > 0 {
			summary.At = events[0].At
		}
		runs = append(runs, summary)
		return fs.SkipDir
	})
	return report.NewHistory(dir, Size(dir), runs), err
}

// WriteHistory writes an HTML page that lists all runs under a directory. If file is empty, it writes to HistoryPage(dir).
func WriteHistory(dir, file string) (report.History, error) {
	history, err := History(dir)
	if err == nil {
		err = writeAtomically(cmp.Or(file, HistoryPage(dir)), func(w io.Writer) error { return report.WriteHistoryHTML(w, history) })
	}
	return history, err
}

// HistoryPage returns the default path of the page that WriteHistory writes.
func HistoryPage(dir string) string { return filepath.Join(dir, "history.html") }

// IsRun reports whether dir is a run directory, with or without a result.
func IsRun(dir string) bool {
	for _, name := range []string{Folder(dir).Events(), Folder(dir).report(), Folder(dir).Evidence(), Folder(dir).Comparison()} {
		if _, err := os.Stat(name); err == nil {
			return true
		}
	}
	return false
}
