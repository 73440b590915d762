package intake

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
)

// Backups returns the backups at the given paths, newest first. A directory is expanded to the backups that it contains. A path that cannot
// be read or listed is returned with a Problem. No database is read.
func Backups(ctx context.Context, paths ...string) []*Backup {
	u := newUnpacker(ctx, Offer{})
	var backups, files []*Backup
	for _, given := range paths {
		if info, err := os.Stat(given); err == nil && info.IsDir() {
			backups = append(backups, u.backupsIn(given)...)
		} else if backup := u.describeGivenFile(given); backup != nil {
			backup.isExplicit = true
			files = append(files, backup)
		} else { // a pipe
			backups = append(backups, &Backup{Name: given, path: given, job: given, kind: kindDatabase})
		}
	}
	return withoutLinks(append(backups, u.arrange(files)...))
}

// backupsIn returns the backups in a directory, with names that include the directory. If there are none, it returns the directory itself,
// so that Receive can report the reason.
func (u *unpacker) backupsIn(dir string) []*Backup {
	dirEntry := &Backup{Name: dir, path: dir, job: dir, kind: kindDatabase}
	u.offer.Path = dir
	files, _, err := u.list(dir)
	if err != nil {
		dirEntry.markUnreadableDir(err)
		return []*Backup{dirEntry}
	}
	files = Meant(u.arrange(files))
	for _, backup := range files {
		if backup.kind.isDataDirectory() {
			backup.Name = path.Dir(path.Dir(backup.Name)) // strip snap/db
		}
		backup.Name = filepath.Join(dir, backup.Name)
		backup.job = filepath.Join(dir, backup.job)
	}
	if len(files) == 0 {
		return []*Backup{dirEntry}
	}
	return files
}

// arrange merges the parts of split files and sorts the result.
func (u *unpacker) arrange(files []*Backup) []*Backup {
	files = u.mergeParts(files)
	orderAmbiguous(files)
	Sort(files)
	return files
}

// Shortlist reduces the result of Backups to the newest limit backups, plus any paths that could not be read. It examines the backups as
// Receive does, so the list includes the backup that Receive would choose and any backup that makes the choice ambiguous. Only the offer's
// Dir, MaxBytes and Worker are used.
func Shortlist(ctx context.Context, offer Offer, backups []*Backup, limit int) ([]*Backup, error) {
	if len(backups) <= limit {
		return backups, nil
	}
	// Work on copies, because examine modifies the backups.
	originals := map[*Backup]*Backup{}
	var copies []*Backup
	for _, backup := range backups {
		clone := *backup
		originals[&clone] = backup
		copies = append(copies, &clone)
	}
	defer removeTrials(copies)
	u := newUnpacker(ctx, offer)
	examined, err := u.examine(copies)
	if err != nil || len(examined) == 0 {
		return backups[:limit], err
	}
	choice, err := u.choose(examined)
	if err != nil {
		return nil, err
	}
	kept := []*Backup{originals[choice.Newest]}
	if choice.alternative != nil {
		kept = append(kept, originals[choice.alternative])
	}
	for _, backup := range examined {
		if backup == choice.Newest || backup == choice.alternative {
			continue // already kept
		}
		if len(kept) < limit || backup.readErr != nil {
			kept = append(kept, originals[backup])
		}
	}
	Sort(kept)
	return slices.Clip(kept), nil
}
