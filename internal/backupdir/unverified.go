package backupdir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// unverifiedSuffix takes the place of the cluster ID in the name of an unverified snapshot.
const unverifiedSuffix = "unverified"

// expectedPath returns the path of the record that has the source of the snapshot at Partial.
func (d *Dir) expectedPath() string { return filepath.Join(d.path, stateDir, "snapshot.source") }

// Expect records the source of the snapshot that is about to be saved to Partial, in case the job is killed.
func (d *Dir) Expect(source Source) error {
	if expected, known := d.expected(); known && expected == source {
		return nil
	}
	return d.write(d.expectedPath(), record{Backup: Backup{Source: source}})
}

func (d *Dir) expected() (source Source, known bool) {
	var r record
	text, err := os.ReadFile(d.expectedPath())
	known = err == nil && json.Unmarshal(text, &r) == nil
	return r.Source, known
}

// Salvage keeps a complete snapshot at Partial as an unverified backup, and returns its path. It removes an incomplete one, and then
// returns "". failed is set if the snapshot has failed its verification, as opposed to having no verdict.
func (d *Dir) Salvage(failed bool) (string, error) {
	info, err := os.Stat(d.Partial())
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	isComplete, err := hasValidChecksum(d.Partial(), info.Size())
	if err != nil {
		return "", err
	}
	if !isComplete {
		return "", d.remove(d.Partial())
	}
	source, known := d.expected()
	if !known { // release 0.6.0 saved it, and promised to keep it
		path, err := d.freeName(info.ModTime(), unverifiedSuffix)
		if err != nil {
			return "", err
		}
		return path, d.rename(d.Partial(), path)
	}
	earlier, err := d.records(unverified)
	if err != nil {
		return "", err
	}
	r := record{Backup: Backup{Source: source, Time: info.ModTime()}, Sequence: earlier.of(source).lastSequence() + 1, kind: unverified}
	if failed {
		backups, err := d.records(verified)
		if err != nil {
			return "", err
		}
		r.Failed = true
		r.Follows = backups.of(source).lastSequence()
	}
	return d.store(r, unverifiedSuffix)
}

// PruneUnverified deletes the unverified snapshots of a source, unless the policy keeps all backups. It keeps the newest one. Of those that
// failed their verification, it keeps the first, and the first of the latest series, which are closest to the start of a problem.
func (d *Dir) PruneUnverified(source Source, policy Policy) (deleted []string, err error) {
	if policy.KeepsAll() {
		return nil, nil
	}
	list, err := d.records(unverified)
	if list = list.of(source); len(list) == 0 {
		return nil, err
	}
	failed := slices.DeleteFunc(slices.Clone(list), func(r record) bool { return !r.Failed })
	var first, firstOfLatest string
	for _, r := range failed {
		first = r.path
		if r.Follows == failed[0].Follows {
			firstOfLatest = r.path
		}
	}
	return d.delete(slices.DeleteFunc(list[1:], func(r record) bool { return r.path == first || r.path == firstOfLatest }))
}
