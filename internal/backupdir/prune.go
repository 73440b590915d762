package backupdir

import (
	"fmt"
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

// Pruning is the result of Prune.
type Pruning struct {
	Deleted []string
	// Notes explain why backups were kept although the policy would delete them.
	Notes []string
}

// Prune deletes the backups of a source that the policy does not keep. Call it only after Commit has succeeded.
func (d *Dir) Prune(source Source, policy Policy) (result Pruning, err error) {
	if policy == (Policy{}) {
		return result, nil
	}
	list, err := d.records()
	if list = list.of(source); err != nil || len(list) < 2 {
		return result, err
	}
	if list[0].Time.Before(list[1].Time) {
		result.Notes = []string{"Nothing was deleted, because the previous backup has a later time than this one. Check the clock."}
		return result, nil
	}
	if err := d.markDrops(list); err != nil {
		return result, err
	}
	for _, r := range policy.expired(list) {
		if r.KeysAfter != nil {
			result.Notes = append(result.Notes, fmt.Sprintf("%s is kept, because the number of keys then dropped from %d to %d. "+
				"Delete it if that was intended.", shell.Path(r.path), r.Keys, *r.KeysAfter))
			continue
		}
		if err := d.remove(r.path); err != nil {
			return result, err
		}
		result.Deleted = append(result.Deleted, r.path)
		if err := d.remove(d.recordPath(r.path)); err != nil {
			return result, err
		}
	}
	return result, nil
}

// markDrops records which backups were the last before a sharp drop, so that this is still known when their successors have been deleted.
func (d *Dir) markDrops(list records) error {
	for i := 1; i < len(list); i++ {
		next, r := list[i-1], &list[i]
		if r.KeysAfter == nil && next.Sequence == r.Sequence+1 && report.IsSharpDrop(r.Keys, next.Keys) {
			r.KeysAfter = &next.Keys
			if err := d.write(*r); err != nil {
				return err
			}
		}
	}
	return nil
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
