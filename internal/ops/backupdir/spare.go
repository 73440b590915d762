package backupdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Files is a group of files in the directory.
type Files struct {
	Paths []string // sorted by name, which starts with the time
	Bytes uint64
}

// Spare lists the files that a user could delete to free up space, without losing the newest verified backup of a source.
type Spare struct {
	Unverified Files
	// Older holds the source's other verified backups, and OtherClusters those of other sources.
	Older         Files
	OtherClusters Files
}

// Spare lists the files that the backup command has written, except for those that may be the only ones with the source's data.
func (d *Dir) Spare(source Source) (spare Spare, err error) {
	backups, err := d.records(verified)
	if err != nil {
		return spare, err
	}
	snapshots, err := d.records(unverified)
	if err != nil {
		return spare, err
	}
	isNeeded, err := d.neededFiles(source, backups, snapshots)
	if err != nil {
		return spare, err
	}
	entries, err := os.ReadDir(d.path)
	for _, entry := range entries {
		path := filepath.Join(d.path, entry.Name())
		i := slices.IndexFunc(backups, func(r record) bool { return r.path == path })
		info, err := entry.Info()
		var group *Files
		switch {
		case err != nil || isNeeded[path]:
			continue
		case i >= 0 && backups[i].Source == source:
			group = &spare.Older
		case i >= 0:
			group = &spare.OtherClusters
		case strings.HasPrefix(entry.Name(), "etcd-") && strings.HasSuffix(path, "-"+unverifiedSuffix+".db"):
			group = &spare.Unverified
		default:
			continue
		}
		group.Paths = append(group.Paths, path)
		group.Bytes += uint64(info.Size())
	}
	return spare, err
}

// neededFiles reports, by path, whether a file may be the only one with the source's data. These are the newest verified backup, or else
// the newest unverified snapshot, and the files from before a drop in keys. The same applies to every source with the same cluster ID.
func (d *Dir) neededFiles(source Source, backups, snapshots records) (map[string]bool, error) {
	isNeeded := map[string]bool{}
	seen := map[Source]bool{}
	for _, newest := range slices.Concat(backups, snapshots) {
		if newest.Source.Cluster != source.Cluster || seen[newest.Source] {
			continue
		}
		seen[newest.Source] = true
		isNeeded[newest.path] = true
		counted := d.withKeyCounts(snapshots.of(newest.Source))
		if len(counted) > 0 { // the user may delete the file that shows a drop
			if err := d.markUnverifiedDrops(counted); err != nil {
				return nil, err
			}
		}
		for _, list := range []records{backups.of(newest.Source), counted} {
			for i, r := range list { // earlier binaries marked no drop without a retention policy
				precedesDrop := r.KeysAfter != nil || i > 0 && r.dropsTo(list[i-1])
				isNeeded[r.path] = isNeeded[r.path] || precedesDrop
			}
		}
	}
	return isNeeded, nil
}
