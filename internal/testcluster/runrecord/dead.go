package runrecord

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/workdir"
)

// DeadRun is a run whose process has exited without removing its record. A DeadRun holds the lock on the record until Bury or Release is
// called.
type DeadRun struct {
	Run
	Things []string // the recorded resources, each as "kind name"
	// Noted is the time at which the last resource was recorded, which is before that resource was created.
	Noted  time.Time
	record *os.File
	path   string
}

// DeadRuns locks and returns the dead runs in the state directory. The caller must call Bury or Release on each of them.
func DeadRuns(stateDir string) ([]*DeadRun, error) {
	entries, err := os.ReadDir(stateDir) // not Glob, because the path may contain brackets
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list run records: %w", err)
	}
	var dead []*DeadRun
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), recordSuffix) {
			continue
		}
		run, err := openDead(filepath.Join(stateDir, entry.Name()))
		if errors.Is(err, filelock.ErrHeld) || errors.Is(err, fs.ErrNotExist) {
			continue // still running, or being cleaned up by another process
		}
		if err != nil {
			for _, run := range dead {
				err = errors.Join(err, run.Release())
			}
			return nil, fmt.Errorf("list run records: %w", err)
		}
		dead = append(dead, run)
	}
	return dead, nil
}

// DeadIDs returns the IDs of the dead runs in the state directory without cleaning them up.
func DeadIDs(stateDir string) ([]string, error) {
	dead, err := DeadRuns(stateDir)
	ids := []string{}
	for _, run := range dead {
		ids = append(ids, run.ID)
		err = errors.Join(err, run.Release())
	}
	return ids, err
}

// LivingIDs returns the IDs of the runs in the state directory whose record is locked, either by the run itself or by a cleanup.
func LivingIDs(stateDir string) ([]string, error) {
	entries, err := os.ReadDir(stateDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list run records: %w", err)
	}
	dead, err := DeadIDs(stateDir)
	active := []string{}
	for _, entry := range entries {
		id, isRecord := strings.CutSuffix(entry.Name(), recordSuffix)
		if !isRecord || slices.Contains(dead, id) {
			continue
		}
		if _, statErr := os.Stat(filepath.Join(stateDir, entry.Name())); statErr == nil { // not removed in the meantime
			active = append(active, id)
		}
	}
	return active, err
}

// Exists reports whether the run has a record in the state directory.
func Exists(stateDir, id string) bool {
	_, err := os.Stat(filepath.Join(stateDir, id+recordSuffix))
	return err == nil
}

// openDead locks and reads a run record. It fails with filelock.ErrHeld if the record is already locked.
func openDead(path string) (*DeadRun, error) {
	record, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(record); err != nil {
		return nil, errors.Join(err, record.Close())
	}
	if _, err := os.Stat(path); err != nil { // removed between open and lock
		return nil, errors.Join(err, record.Close())
	}
	run := &DeadRun{
		Run: Run{
			ID:      strings.TrimSuffix(filepath.Base(path), recordSuffix),
			Runtime: "docker", // older records have no runtime, because Docker was the only one
		},
		record: record,
		path:   path,
	}
	return run, run.readRecord()
}

// readRecord fills in d from its record, which consists of a recordHead line followed by one recordItem line per resource.
func (d *DeadRun) readRecord() error {
	lines := bufio.NewScanner(d.record)
	for first := true; lines.Scan(); first = false {
		var line struct {
			recordHead
			recordItem
		}
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			continue // the line that was being written when the run died
		}
		if first {
			d.WorkDir = cmp.Or(string(line.WorkDirBytes), line.WorkDir)
			d.Runtime = cmp.Or(line.Runtime, d.Runtime)
			d.Engine = line.Engine
			continue
		}
		d.Things = append(d.Things, line.Kind+" "+line.Name)
	}
	info, err := d.record.Stat()
	if err == nil {
		d.Noted = info.ModTime()
	}
	return errors.Join(lines.Err(), err)
}

// Bury removes the dead run's work directory and record. Call it after all other resources of the run have been removed.
func (d *DeadRun) Bury() error {
	if err := workdir.Remove(d.WorkDir, d.ID); err != nil {
		return errors.Join(fmt.Errorf("clean up run %s: %w", d.ID, err), d.Release())
	}
	return errors.Join(os.Remove(d.path), d.record.Close())
}

// Release unlocks the record and keeps it for a later cleanup.
func (d *DeadRun) Release() error { return d.record.Close() }
