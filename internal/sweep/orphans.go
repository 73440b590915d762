package sweep

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
)

// tracer is a runtime that finds the remains of runs without their records, see host.Runtime.
type tracer interface {
	Traces(ctx context.Context) ([]harness.Trace, error)
	Left(ctx context.Context, runID string) ([]string, error)
}

// Orphans finds the remains of runs whose records are lost, for example with a temporary folder. It skips runs that are still running, as
// far as this machine can see. It removes nothing; Forced does.
func (s Sweeper) Orphans(ctx context.Context) (orphans []Swept, err error) {
	traces := s.workFolders()
	for _, runtime := range s.Runtimes {
		if runtime, ok := runtime.(tracer); ok {
			found, failure := runtime.Traces(ctx)
			traces, err = append(traces, found...), errors.Join(err, failure)
		}
	}
	slices.SortFunc(traces, func(a, b harness.Trace) int { return a.Made.Compare(b.Made) })
	seen := map[string]bool{}
	for _, trace := range traces {
		if seen[trace.RunID] || harness.HasRecord(s.StateDir, trace.RunID) || trace.IsAlive() {
			continue
		}
		seen[trace.RunID] = true
		left, failure := s.left(ctx, trace.RunID)
		if err = errors.Join(err, failure); len(left) > 0 { // otherwise the run has ended in the meantime
			orphans = append(orphans, Swept{RunID: trace.RunID, Noted: left, Orphaned: trace.Made})
		}
	}
	return orphans, err
}

// left names everything with the ID of the run.
func (s Sweeper) left(ctx context.Context, runID string) (left []string, err error) {
	for _, runtime := range s.Runtimes {
		if runtime, ok := runtime.(tracer); ok {
			found, failure := runtime.Left(ctx, runID)
			left, err = append(left, found...), errors.Join(err, failure)
		}
	}
	for _, folder := range s.workFolders() {
		if folder.RunID == runID {
			left = append(left, "folder "+folder.WorkDir)
		}
	}
	return left, err
}

// workFolders finds the work folders of runs that have not ended, below Folders.
func (s Sweeper) workFolders() (traces []harness.Trace) {
	entries, _ := os.ReadDir(s.Folders) // there need not be any
	for _, entry := range entries {
		if trace := harness.TraceOf(artifacts.Folder(filepath.Join(s.Folders, entry.Name())).Work()); trace.RunID != "" {
			traces = append(traces, trace)
		}
	}
	return traces
}

// removeWork removes the work folder of a run that is not running, below Folders.
func (s Sweeper) removeWork(runID string) (removed int, err error) {
	for _, folder := range s.workFolders() {
		if folder.RunID == runID && !folder.IsAlive() {
			if err := harness.RemoveWork(folder.WorkDir, runID); err != nil {
				return removed, fmt.Errorf("sweep run %s: %w", runID, err)
			}
			removed++
		}
	}
	return removed, nil
}
