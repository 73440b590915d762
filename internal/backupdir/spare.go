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

// Spare lists the files that the backup command has written, except for the newest verified backup of the source. If the source has none,
// its newest unverified snapshot is omitted instead.
func (d *Dir) Spare(source Source) (spare Spare, err error) {
	backups, err := d.records(verified)
	if err != nil {
		return spare, err
	}
	snapshots, err := d.records(unverified)
	if err != nil {
		return spare, err
	}
	var newest string
	if own := slices.Concat(backups.of(source), snapshots.of(source)); len(own) > 0 {
		newest = own[0].path
	}
	entries, err := os.ReadDir(d.path)
	for _, entry := range entries {
		path := filepath.Join(d.path, entry.Name())
		i := slices.IndexFunc(backups, func(r record) bool { return r.path == path })
		info, err := entry.Info()
		var group *Files
		switch {
		case err != nil || path == newest:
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
