package artifacts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// Pruned is what Prune removed, or would remove.
type Pruned struct {
	Folders int
	Bytes   int64
}

// Prune removes the evidence in dir of runs that ended before this time, and keeps their results for a history. It skips folders that no
// run wrote or that were renamed. A dry run removes nothing.
func Prune(dir string, before time.Time, dryRun bool) (pruned Pruned, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return pruned, fmt.Errorf("remove old runs: %w", err)
	}
	for _, entry := range entries {
		f := Folder(filepath.Join(dir, entry.Name()))
		if !entry.IsDir() || !f.isOf(entry.Name()) || !f.endedBefore(before) {
			continue
		}
		size, err := f.dropEvidence(dryRun)
		if err != nil {
			return pruned, fmt.Errorf("remove old runs: %w", err)
		}
		pruned.Folders++
		pruned.Bytes += size
	}
	return pruned, nil
}

// dropEvidence removes all but the result, and returns the size of what it removed. Without a result the folder goes, too.
func (f Folder) dropEvidence(dryRun bool) (size int64, err error) {
	entries, err := os.ReadDir(string(f))
	if err != nil {
		return 0, err
	}
	kept := 0
	for _, entry := range entries {
		path := filepath.Join(string(f), entry.Name())
		if path == f.report() || path == f.Comparison() {
			kept++
			continue
		}
		size += Size(path)
		if !dryRun {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	if kept == 0 && !dryRun && err == nil {
		err = os.Remove(string(f))
	}
	return size, err
}

// isOf tells whether the run with this ID wrote the folder: its event log begins with the ID.
func (f Folder) isOf(runID string) bool {
	events, err := ReadEvents(f.Events())
	if err != nil || len(events) == 0 || events[0].Name != EventOpened {
		return false
	}
	first := events[0]
	return first.Run == runID || first.Run == "" && strings.HasPrefix(first.Text, "run "+runID+",") // before format 3
}

func (f Folder) endedBefore(at time.Time) bool {
	info, err := os.Stat(f.Events())
	return err == nil && info.ModTime().Before(at) && !harness.Trace{WorkDir: f.Work()}.IsAlive()
}

// Size returns the size of all files below a path, without those that cannot be read.
func Size(path string) (total int64) {
	_ = filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // the rest counts still
		}
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			total += info.Size()
		}
		return nil
	}) // which never fails, because the function does not
	return total
}

// KeptData lists the data directories and copies of a backup that stay in the folder of a drill or a comparison.
func KeptData(path string) []report.Kept {
	f := Folder(path)
	var all []report.Kept
	for _, place := range []string{f.Work(), f.Backup()} {
		if _, err := os.Lstat(place); err == nil {
			all = append(all, report.Kept{Path: place, SizeBytes: Size(place)})
		}
	}
	ways, _ := os.ReadDir(f.Routes()) // only a comparison has them
	for _, way := range ways {
		all = append(all, KeptData(string(f.Route(way.Name())))...)
	}
	return all
}
