// Package workdir creates, recognizes and removes the work directories of runs.
package workdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

// Marker is the file that marks the work directory of an unfinished run. It contains the run ID and is locked by the run. A directory
// without it is never removed.
const Marker = ".etcd-drill-run"

// Make creates the work directory and returns its locked marker file.
func Make(dir, id string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return nil, fmt.Errorf("create work directory: %w", err)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create work directory: %w", err)
	}
	marker, err := os.OpenFile(filepath.Join(dir, Marker), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("mark work directory: %w", err)
	}
	if _, err := marker.WriteString(id); err != nil {
		return nil, errors.Join(fmt.Errorf("mark work directory: %w", err), marker.Close())
	}
	filelock.Mark(marker)
	return marker, nil
}

// Trace is a resource that is labeled with a run ID, such as a container, a process or a work directory.
type Trace struct {
	RunID   string
	WorkDir string    // the run's work directory; empty if unknown
	Made    time.Time // creation time
}

// TraceOf returns the Trace for a work directory. It returns the zero Trace if the run has finished or workDir is not a work directory.
func TraceOf(workDir string) Trace {
	path := filepath.Join(workDir, Marker)
	id, err := bounded.ReadFile(path, bounded.Text)
	info, statErr := os.Stat(path)
	if err != nil || statErr != nil {
		return Trace{}
	}
	return Trace{RunID: string(id), WorkDir: workDir, Made: info.ModTime()}
}

// IsAlive reports whether the run is still active, as far as can be determined on this machine. If the work directory is unreadable, for
// example because it belongs to another user, or if its file system has no locks, the run is assumed to be active.
func (t Trace) IsAlive() bool {
	return t.WorkDir != "" && filelock.StateOf(filepath.Join(t.WorkDir, Marker)) != filelock.Free
}

// Remove removes the run's work directory. It does nothing if the directory or its marker file does not exist, and fails if the marker
// belongs to a different run.
func Remove(dir, id string) error {
	if dir == "" {
		return nil
	}
	owner, err := bounded.ReadFile(filepath.Join(dir, Marker), bounded.Text)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("remove work directory: %w", err)
	}
	if string(owner) != id {
		return fmt.Errorf("remove work directory: %s belongs to run %q, not run %q", dir, owner, id)
	}
	if err := RemoveAll(dir); err != nil {
		return fmt.Errorf("remove work directory: %w", err)
	}
	return nil
}

// RemoveAll removes a work directory. The marker goes last, so that an interrupted removal can be resumed.
func RemoveAll(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Name() != Marker {
			err = errors.Join(err, filetree.ForceRemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	if err != nil {
		return err
	}
	return filetree.RemoveAll(dir)
}
