package backupdir

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Policy selects the backups to keep, as restic's forget command does. The zero value keeps all of them.
type Policy struct {
	// Last keeps that many of the most recent backups.
	Last int
	// Daily keeps the last backup of each of that many days that have one, in UTC. While there are fewer days, it also keeps the oldest
	// backup.
	Daily int
}

// KeepsAll reports whether the policy forbids deleting anything.
func (p Policy) KeepsAll() bool { return p == Policy{} }

// largestDrops is the number of backups that are kept because the most keys disappeared after them. The backup before the latest drop is
// kept in addition.
const largestDrops = 3

// Pruning is the result of Prune.
type Pruning struct {
	Deleted []string
	// Notes explain why backups were kept although the policy would delete them.
	Notes []string
}

// ErrClock means that Prune has deleted nothing, because the clock has gone back since the previous backup.
var ErrClock = errors.New("the previous backup has a later time than this one")

// Prune deletes the verified backups of a source that the policy does not keep. Call it only after Commit has succeeded.
func (d *Dir) Prune(source Source, policy Policy) (Pruning, error) {
	list, err := d.prunable(source, policy)
	if len(list) > 1 && list[0].Time.Before(list[1].Time) {
		return Pruning{}, ErrClock
	}
	if err != nil {
		return Pruning{}, err
	}
	return d.prune(list, policy)
}

// PruneOverdue is like Prune, but catches up on what earlier jobs have left undone. If there is anything to delete, and the newest backup
// has not been uploaded, it first calls upload with that backup's path. upload may be nil.
func (d *Dir) PruneOverdue(source Source, policy Policy, upload func(path string) error) (Pruning, error) {
	list, err := d.prunable(source, policy)
	if err != nil {
		return Pruning{}, err
	}
	if len(list) > 0 && list[0].Behind { // it cannot take the place of the others
		return Pruning{}, nil
	}
	if upload != nil && len(list) > 0 && !list[0].Uploaded && slices.ContainsFunc(policy.expired(list), list.isDeletable) {
		if err := upload(list[0].path); err != nil {
			return Pruning{}, err
		}
		if list, err = d.prunable(source, policy); err != nil { // the command may have moved the file
			return Pruning{}, err
		}
	}
	return d.prune(list, policy)
}

// prunable returns the verified backups of a source with their drops marked, or none if the policy keeps all of them.
func (d *Dir) prunable(source Source, policy Policy) (records, error) {
	if policy.KeepsAll() {
		return nil, nil
	}
	list, err := d.records(verified)
	if err != nil {
		return nil, err
	}
	list = list.of(source)
	return list, d.markDrops(list)
}

func (d *Dir) prune(list records, policy Policy) (result Pruning, err error) {
	var doomed records
	for _, r := range policy.expired(list) {
		if list.isDeletable(r) {
			doomed = append(doomed, r)
			continue
		}
		result.Notes = append(result.Notes, r.dropNote())
	}
	result.Deleted, err = d.delete(doomed)
	return result, err
}

func (r record) dropNote() string {
	if r.RevisionAfter != 0 {
		return fmt.Sprintf("%s is kept, because the revision then went back from %d to %d. Delete it if that was intended.",
			shell.Path(r.path), r.Revision, r.RevisionAfter)
	}
	return fmt.Sprintf("%s is kept, because the number of keys then dropped from %d to %d. Delete it if that was intended.",
		shell.Path(r.path), r.lastingKeys(), *r.KeysAfter)
}

// delete removes files and their records. It returns the paths of the files that are gone, even after an error.
func (d *Dir) delete(list records) (deleted []string, err error) {
	for _, r := range list {
		if err := d.remove(r.path); err != nil {
			return deleted, err
		}
		deleted = append(deleted, r.path)
		if err := d.remove(d.recordPath(r)); err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// markDrops records which backups were the last before a sharp drop, so that this is still known when their successors have been deleted.
func (d *Dir) markDrops(list records) error {
	for i := 1; i < len(list); i++ {
		if next := list[i-1]; next.Sequence <= list[i].Sequence+1 {
			if err := d.markDrop(&list[i], next); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *Dir) markDrop(r *record, next record) error {
	if r.KeysAfter != nil || !r.dropsTo(next) {
		return nil
	}
	r.KeysAfter = new(r.keysOf(next))
	return d.write(d.recordPath(*r), *r)
}

func (r record) dropsTo(next record) bool { return report.IsSharpDrop(r.lastingKeys(), r.keysOf(next)) }

// keysOf returns the number of keys in a later file, counted as they were for r.
func (r record) keysOf(next record) int64 {
	if r.Unleased == nil {
		return next.Keys
	}
	return next.lastingKeys()
}

func (b Backup) lastingKeys() int64 { return *cmp.Or(b.Unleased, &b.Keys) }

// isDeletable reports whether a backup in the list may be deleted once it has expired. Drops are ranked by the number of keys, not by
// their share, because after a mass deletion a few keys are a large share. Of two equal drops, the earlier one ranks higher.
func (list records) isDeletable(r record) bool {
	if r.KeysAfter == nil {
		return true
	}
	if r.Unleased == nil { // a record without this count was written with the promise to keep the backup
		return false
	}
	lost := func(r record) int64 { return r.lastingKeys() - *r.KeysAfter }
	larger := 0
	isLatest := true
	for _, other := range list {
		if other.KeysAfter == nil || other.Unleased == nil {
			continue
		}
		isLatest = isLatest && other.Sequence <= r.Sequence
		if lost(other) > lost(r) || lost(other) == lost(r) && other.Sequence < r.Sequence {
			larger++
		}
	}
	return !isLatest && larger >= largestDrops
}

// expired returns the records that the policy does not keep. It never includes the first one.
func (p Policy) expired(list records) (expired records) {
	days := map[string]bool{}
	for i, r := range list {
		day := r.Time.UTC().Format(time.DateOnly)
		isOldest := i == len(list)-1
		isDaily := len(days) < p.Daily && (!days[day] || isOldest)
		if isDaily {
			days[day] = true
		}
		if i > 0 && i >= p.Last && !isDaily {
			expired = append(expired, r)
		}
	}
	return expired
}
