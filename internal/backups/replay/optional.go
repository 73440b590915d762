package replay

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// This file implements Options.OptionalBackup.

// isRepeated reports whether the first path is given again, which marks it as a member's archive.
func (o Options) isRepeated() bool {
	return slices.ContainsFunc(o.Paths[1:], func(path string) bool { return filepath.Clean(path) == filepath.Clean(o.Paths[0]) })
}

// isWipedDataDir reports whether a path is a directory with nothing but what remains in a data directory that has lost its files.
func isWipedDataDir(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !e.IsDir() || !slices.Contains([]string{"member", "lost+found", "etcd-drill"}, e.Name())
	})
}

// skipUnusable records that an argument has no usable files. It returns the reason instead if that must stop the replay.
func (r *replay) skipUnusable(path string, reason error) error {
	if !r.OptionalBackup || !errors.Is(reason, ErrNoWAL) && !rulesOutBackup(reason) {
		return reason
	}
	r.unusable = append(r.unusable, path)
	r.skipped = append(r.skipped, fmt.Errorf("%s was skipped: %w", shell.Path(path), reason))
	return nil
}

// usablePaths returns the members' arguments that a replay without OptionalBackup accepts.
func (r *replay) usablePaths() (paths []string) {
	for _, path := range r.memberPaths() {
		if !slices.Contains(r.unusable, path) && !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// reconsider returns the choice if the backup is only one more candidate. required is the choice if the backup must be used.
func (r *replay) reconsider(ctx context.Context, required choice) (choice, error) {
	own := choose(nil, r.ownBases(), r.sources, r.Before).chosen
	if errors.Is(own.stop, ErrNoWAL) { // the database is all that there is, and the plan's doubt remains
		own.stop = nil
	}
	hasBackup := r.named != nil || r.noBackup != nil
	hasOnlyBackup := r.named != nil && len(r.sources) == 0 && r.isNewest(r.named)
	switch {
	case own.refusal != nil && hasOnlyBackup:
		return backupAlone(required.chosen), nil
	case own.refusal != nil:
		return required, nil //nolint:nilerr // the backup is then required, and its use reports the problem
	case !hasBackup:
		return choice{chosen: own}, nil
	}
	why := fmt.Sprintf("they reach at least as far as %s", shell.Path(r.backup))
	if r.noBackup != nil {
		why = fmt.Sprintf("the backup cannot be used (%v)", r.noBackup)
	}
	withoutBackup := choice{chosen: own, note: "the members' own files were used, because " + why}
	revision := r.refusedRevision
	if b := r.named; b != nil {
		p := planFor(b, r.sources, r.Before)
		if isContinued := p.meetsWAL(r.sources); isContinued && p.reach() > own.reach() {
			return required, nil
		} else if isContinued {
			return withoutBackup, nil
		}
		revision = b.source.RestorePoint
	}
	// Indexes cannot be compared unless the WALs continue the backup, so the revisions decide.
	if own.base.source.RestorePoint >= revision {
		return withoutBackup, nil
	}
	a, err := r.try(ctx, own, nil, false)
	if err != nil || a.revision >= revision {
		return withoutBackup, err
	}
	if r.named == nil || !r.isNewest(r.named) || !slices.Equal(memberIDs(a.final), memberIDs(r.named.cluster)) {
		return required, nil
	}
	if forked, err := offline.Forked(ctx, r.Worker, a.database, r.named.source.Path); err != nil || forked {
		return required, err
	}
	return backupAlone(required.chosen), nil
}

// isNewest reports whether none of the members' WALs and intact databases has an entry after a backup.
func (r *replay) isNewest(backup *base) bool {
	index := backup.position.Index
	return !slices.ContainsFunc(r.sources, func(s *source) bool { return max(s.Last().Index, s.Commit) > index }) &&
		!slices.ContainsFunc(r.ownBases(), func(b *base) bool { return b.position.Index > index })
}

// backupAlone returns the choice that saves a plan's base as it is.
func backupAlone(p plan) choice {
	p.chain = chain{doubt: "the members' usable files end before the backup, so the cluster may have accepted later writes"}
	return choice{chosen: p}
}

func memberIDs(c *cluster) []uint64 {
	var ids []uint64
	for _, id := range slices.Sorted(maps.Keys(c.members)) {
		ids = append(ids, uint64(id))
	}
	return ids
}
