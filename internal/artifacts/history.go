package artifacts

import (
	"cmp"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// History reads the results of all runs below a folder. A file that is no result is passed over.
func History(dir string) (report.History, error) {
	var runs []report.RunSummary
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		f := Folder(path)
		var past report.RunSummary
		var compared report.Comparison
		if r, err := f.readReport(); err == nil {
			past = r.Past()
		} else if ReadJSON(f.Comparison(), &compared) == nil {
			past = compared.Past()
		} else {
			return nil
		}
		past.Folder = path
		if events, err := ReadEvents(f.Events()); past.At.IsZero() && err == nil && len(events) > 0 {
			past.At = events[0].At
		}
		runs = append(runs, past)
		return fs.SkipDir
	})
	return report.NewHistory(dir, Size(dir), runs), err
}

// KeepHistory writes the page of all runs below a folder to a file; with an empty name to history.html in the folder.
func KeepHistory(dir, file string) (report.History, error) {
	history, err := History(dir)
	if err == nil {
		err = replace(cmp.Or(file, HistoryPage(dir)), func(w io.Writer) error { return report.WriteHistoryHTML(w, history) })
	}
	return history, err
}

// HistoryPage is the page of all runs below a folder.
func HistoryPage(dir string) string { return filepath.Join(dir, "history.html") }

// IsRun tells whether the folder is that of a run, with or without a result.
func IsRun(dir string) bool {
	for _, name := range []string{Folder(dir).Events(), Folder(dir).report(), Folder(dir).Evidence(), Folder(dir).Comparison()} {
		if _, err := os.Stat(name); err == nil {
			return true
		}
	}
	return false
}
