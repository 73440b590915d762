package intake

import (
	"context"
	"os"
	"path"
	"path/filepath"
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
			backups = append(backups, &Backup{Name: given, path: given, job: given, kind: kindDatabase, isExplicit: true})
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
	files = meant(u.arrange(files))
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
