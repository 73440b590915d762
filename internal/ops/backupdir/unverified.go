package backupdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// unverifiedSuffix takes the place of the cluster ID in the name of an unverified snapshot.
const unverifiedSuffix = "unverified"

// Expect records what is known about the snapshot that is about to be saved to Partial, in case it is not verified.
func (d *Dir) Expect(b Backup) error {
	return d.write(d.statePath(d.job+sourceSuffix), record{Backup: b})
}

// Salvage keeps a complete snapshot at Partial as an unverified backup, and returns its path. It removes an incomplete one, and then
// returns "". failed is set if the snapshot has failed its verification, as opposed to having no verdict.
func (d *Dir) Salvage(failed bool) (string, error) { return d.salvage(d.job, failed) }

func (d *Dir) salvage(job string, failed bool) (string, error) {
	partial := d.statePath(job + partSuffix)
	info, err := os.Stat(partial)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	isComplete, err := hasValidChecksum(partial, info.Size())
	if err != nil {
		return "", err
	}
	if !isComplete {
		return "", d.remove(partial)
	}
	var r record
	text, err := bounded.ReadFile(d.statePath(job+sourceSuffix), bounded.Text)
	isKnown := err == nil && json.Unmarshal(text, &r) == nil
	r.Time = info.ModTime()
	if !isKnown { // a snapshot whose source is unknown gets no record, so it is never deleted
		return d.store(partial, r)
	}
	earlier, err := d.records(unverified)
	if err != nil {
		return "", err
	}
	backups, err := d.records(verified)
	if err != nil {
		return "", err
	}
	r.kind = unverified
	r.Sequence = earlier.of(r.Source).lastSequence() + 1
	r.Failed = failed
	r.Follows = backups.of(r.Source).lastSequence()
	return d.store(partial, r)
}

// PruneUnverified deletes the unverified snapshots of a source, unless the policy keeps all backups. It keeps the newest one, and those
// from before a drop in keys, as Prune does. Of those that failed their verification, it keeps the first, and the first of the latest
// series, which are closest to the start of a problem.
func (d *Dir) PruneUnverified(source Source, policy Policy) (result Pruning, err error) {
	if policy.KeepsAll() {
		return result, nil
	}
	all, err := d.records(unverified)
	all = all.of(source)
	list := d.withKeyCounts(all)
	if uncounted := len(all) - len(list); uncounted > 0 {
		result.Notes = append(result.Notes, fmt.Sprintf("The keys of %s could not be counted. Such snapshots are not deleted.",
			english.Plural(uncounted, "unverified snapshot", "")))
	}
	if len(list) == 0 {
		return result, err
	}
	if err := d.markUnverifiedDrops(list); err != nil {
		return result, err
	}
	first, firstOfLatest := list.firstFailures()
	var doomed records
	for _, r := range list[1:] {
		switch {
		case !list.isDeletable(r):
			result.Notes = append(result.Notes, r.dropNote())
		case r.path != first && r.path != firstOfLatest:
			doomed = append(doomed, r)
		}
	}
	result.Deleted, err = d.delete(doomed)
	return result, err
}

// markUnverifiedDrops compares each unverified snapshot with the next one, and with the verified backup that directly follows it.
func (d *Dir) markUnverifiedDrops(list records) error {
	backups, err := d.records(verified)
	if err != nil {
		return err
	}
	for _, next := range backups.of(list[0].Source) {
		if i := slices.IndexFunc(list, func(r record) bool { return r.Follows+1 == next.Sequence }); i >= 0 {
			if err := d.markDrop(&list[i], next); err != nil {
				return err
			}
		}
	}
	return d.markDrops(list)
}

// firstFailures returns the paths of the first snapshot that failed its verification, and of the first one in the latest series.
func (list records) firstFailures() (first, firstOfLatest string) {
	failed := slices.DeleteFunc(slices.Clone(list), func(r record) bool { return !r.Failed })
	for _, r := range failed {
		first = r.path
		if r.Follows == failed[0].Follows {
			firstOfLatest = r.path
		}
	}
	return first, firstOfLatest
}
