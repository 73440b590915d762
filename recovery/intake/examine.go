package intake

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/internal/blob"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// lookBytes is roughly how much data is extracted to compare a job's earlier backups. The last backup of each job is always extracted.
const lookBytes = int64(256) << 20

// look returns the backups among the sorted files, with the revisions, members and times that Choose needs.
func (u *unpacking) look(files []*Backup) ([]*Backup, error) {
	left := lookBytes
	seen := map[string]bool{}
	for _, one := range files {
		if one.kind == kindPacked && one.split == nil && (left > 0 || !seen[one.job]) {
			left -= u.open(one) + 1<<20 // many small files take time, too
			seen[one.job] = true
		}
	}
	all := withoutLinks(Meant(files))
	var databases []*Backup
	var paths []string
	for _, one := range all {
		if one.kind < kindPacked && one.Problem == "" {
			u.open(one) // to learn the reason
			one.Problem = cmp.Or(one.Problem, recovery.ErrEmpty.Error())
		}
		if one.Problem == "" && blob.IsCut(one.db) {
			one.Problem = "it ends too early"
		}
		if one.db != "" {
			databases = append(databases, one)
			paths = append(paths, one.db)
		}
	}
	if len(all) < 2 || u.in.Worker.Path == "" {
		return all, nil
	}
	read, err := offline.Peek(u.ctx, u.in.Worker, paths)
	for i, source := range read {
		one := databases[i]
		if source.RestorePoint == 0 && one.Problem == "" {
			one.Problem = "it cannot be read"
		}
		if one.Problem == "" {
			one.Found(source, nil)
		}
	}
	Sort(all)
	return all, err
}

// open extracts a backup and returns the number of bytes written.
func (u *unpacking) open(one *Backup) int64 {
	trial := *u
	trial.written = 0
	trial.found.notes = nil
	trial.found.Packing = slices.Clone(u.found.Packing)
	trial.found.read = maps.Clone(u.found.read)
	began := time.Now()
	if trial.in.Dir, one.err = os.MkdirTemp(u.in.Dir, "look-"); one.err == nil {
		one.err = trial.takeBackup(one)
	}
	if one.err == nil {
		one.Extracted(trial.found)
	}
	one.Found(recovery.Source{}, one.err)
	one.opened = &trial
	one.db = trial.found.Path
	one.took = time.Since(began)
	return trial.written
}

// Extracted records the times that Receive found inside the backup's archives.
func (b *Backup) Extracted(r Received) {
	b.stamps = slices.Concat(b.stamps, r.stamps)
	b.updateTime()
}

// Found records the result of checking the backup.
func (b *Backup) Found(source recovery.Source, err error) {
	b.Source = source
	b.updateTime()
	if err == nil || b.readErr != nil {
		return
	}
	b.Problem = err.Error()
	var bad *recovery.SourceError
	if errors.As(err, &bad) {
		b.Problem, _, _ = strings.Cut(bad.Problem(), "; ")
	}
	b.Problem = shell.Escape(b.Problem)
	if b.kind == kindPacked && errors.As(err, new(noneError)) {
		b.kind = kindForeign
	}
}

// Meant drops files that are merely stored next to backups, such as logs and checksums. Paths that could not be read are kept, so that
// Choose reports them.
func Meant(files []*Backup) []*Backup {
	isMeant := meantAmong(files)
	return slices.DeleteFunc(slices.Clone(files), func(one *Backup) bool { return one.readErr == nil && !isMeant(one) })
}

// meantAmong returns a function that reports whether one of the files was meant to be a backup. A file without a database qualifies if
// another file of its job contains one, or if it is named like a backup.
func meantAmong(files []*Backup) func(*Backup) bool {
	jobs := map[string]bool{}
	for _, one := range files {
		jobs[one.job] = jobs[one.job] || one.kind >= kindPacked
	}
	return func(one *Backup) bool {
		return !one.isDir && (jobs[one.job] || one.kind != kindForeign && one.looksLikeBackup())
	}
}

// withoutLinks returns each file once, sorted. Of several links to a file, it prefers one with a time in its name.
func withoutLinks(all []*Backup) (files []*Backup) {
	seen := map[any]int{}
	for _, one := range all {
		id := one.identity()
		if at, ok := seen[id]; !ok {
			seen[id] = len(files)
			files = append(files, one)
		} else if files[at].inName.length == 0 {
			files[at] = one
		}
	}
	Sort(files)
	return files
}

// identity returns a comparable value that is equal for all links to a file.
func (b *Backup) identity() any {
	if b.info != nil {
		if stat, ok := b.info.Sys().(*syscall.Stat_t); ok {
			return [2]any{stat.Dev, stat.Ino}
		}
	}
	return b.path
}
