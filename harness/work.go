package harness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// workMarker lies in the work folder of every run that has not ended, and holds the run's ID. The run holds a lock on it. A folder without
// it is never removed.
const workMarker = ".etcd-drill-run"

// makeWorkDir makes the folder and returns its marker, locked.
func makeWorkDir(dir, id string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return nil, fmt.Errorf("make work folder: %w", err)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, fmt.Errorf("make work folder: %w", err)
	}
	marker, err := os.OpenFile(filepath.Join(dir, workMarker), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("mark work folder: %w", err)
	}
	if _, err := marker.WriteString(id); err != nil {
		return nil, errors.Join(fmt.Errorf("mark work folder: %w", err), marker.Close())
	}
	_ = unix.Flock(int(marker.Fd()), unix.LOCK_EX) // where a file system has no locks, IsAlive errs on the safe side
	return marker, nil
}

// Trace is something that carries the ID of a run: a container, a process, a work folder.
type Trace struct {
	RunID   string
	WorkDir string // of the run; empty if it is unknown
	Made    time.Time
}

// TraceOf returns the trace of a run in its work folder. It is zero if the run has ended, or if this is no work folder.
func TraceOf(workDir string) Trace {
	path := filepath.Join(workDir, workMarker)
	id, err := os.ReadFile(path)
	info, failed := os.Stat(path)
	if err != nil || failed != nil {
		return Trace{}
	}
	return Trace{RunID: string(id), WorkDir: workDir, Made: info.ModTime()}
}

// IsAlive tells whether the run still runs, as far as this machine can see. A work folder that cannot be read, such as that of another
// user, counts as one of a living run.
func (t Trace) IsAlive() bool {
	if t.WorkDir == "" {
		return false
	}
	marker, err := os.Open(filepath.Join(t.WorkDir, workMarker))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	defer marker.Close() //nolint:errcheck // only read
	return unix.Flock(int(marker.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
}

// RemoveWork removes the work folder of the run, known by its marker. A folder that is gone already is no error; one that is marked
// otherwise is not ours and stays.
func RemoveWork(dir, id string) error {
	if dir == "" {
		return nil
	}
	mark, err := os.ReadFile(filepath.Join(dir, workMarker))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("remove work folder: %w", err)
	}
	if string(mark) != id {
		return fmt.Errorf("remove work folder: %s belongs to run %q, not to %s", dir, mark, id)
	}
	if err := removeMarked(dir); err != nil {
		return fmt.Errorf("remove work folder: %w", err)
	}
	return nil
}

// removeMarked removes the marker last: where the removal is interrupted, the next one still knows the folder.
func removeMarked(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Name() == workMarker {
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			return err
		}
	}
	return os.RemoveAll(dir)
}
