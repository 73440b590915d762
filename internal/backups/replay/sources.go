package replay

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/backups/intake"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/scratch"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// source is one member's WAL.
type source struct {
	*wal.Log
	// name is the directory as the user knows it, which differs from Dir for an archive.
	name string
	// isBehind is set if the member's database has entries that the WAL lacks.
	isBehind bool
	// bumpedTo is the revision at which the member's cluster was restored, if its database shows that.
	bumpedTo int64
	// related lists the WALs with which this one shares entries.
	related []*source
}

// nameOf returns the path of one of the WAL's files as the user knows it.
func (s *source) nameOf(file string) string { return filepath.Join(s.name, filepath.Base(file)) }

// trace shows how far the cluster got, even if its file is of no other use.
type trace struct {
	name string
	// index and revision are 0 if they are unknown.
	index    uint64
	revision int64
}

// openMembers reads the members' files in the arguments. It sets backup if the first argument is a backup instead.
func (r *replay) openMembers(ctx context.Context) error {
	for i, path := range r.Paths {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		// A directory of backups may contain old copies of data directories, so it is not searched.
		if i == 0 && r.startsWithBackup() {
			if !r.OptionalBackup || !r.isRepeated() {
				r.backup = path
			}
			continue
		}
		root := path
		if !info.IsDir() {
			offer := intake.Offer{Path: path, Dir: filepath.Join(r.scratch, "archives"), MaxBytes: r.MaxBytes}
			if root, err = intake.Extract(ctx, offer); err != nil {
				if err := r.skipUnusable(path, err); err != nil {
					return err
				}
				continue
			}
		}
		layouts, err := findMembers(root)
		if err != nil {
			return err
		}
		if len(layouts) == 0 {
			if err := r.skipUnusable(path, noWALError(path)); err != nil {
				return err
			}
		}
		for _, layout := range layouts {
			if err := r.openMember(ctx, layout, path, root); err != nil {
				return err
			}
		}
	}
	creditDatabases(r.databases, r.sources)
	return reconcile(r.sources)
}

// startsWithBackup reports whether the first path is in the place of a backup, and is no member's directory.
func (o Options) startsWithBackup() bool {
	if _, isMember := memberfiles.Locate(o.Paths[0]); isMember || len(o.Paths) == 1 {
		return false
	}
	return !o.OptionalBackup || !isWipedDataDir(o.Paths[0])
}

// hasNoEntry reports whether a log, which may be nil, belongs to a stopped member and has no readable entry.
func hasNoEntry(log *wal.Log) bool { return log != nil && !log.Running && log.Last().Index == 0 }

func noWALError(path string) error {
	return problem.Next(fmt.Errorf("%w in %s", ErrNoWAL, shell.Path(path)),
		"Specify a member's data directory, its --wal-dir, or an archive of either")
}

// openMember reads the files of a member that was found in the argument given, whose content is in root.
func (r *replay) openMember(ctx context.Context, layout memberfiles.Layout, given, root string) error {
	nameOf := func(path string) string {
		relative, _ := filepath.Rel(root, path) // the path was derived from root
		return filepath.Join(given, relative)
	}
	r.Progress("reading " + shell.Path(nameOf(layout.WALDir)))
	files, err := memberfiles.Read(layout, func(path string) (recovery.Source, error) { return offline.Examine(ctx, r.Worker, path) })
	if err != nil {
		return err
	}
	if files.IsV2Backup() {
		files.Close()
		return r.skipUnusable(given, &recovery.SourceError{Path: given, Fault: recovery.ErrV2Backup})
	}
	if r.OptionalBackup && hasNoEntry(files.WAL) {
		r.skipped = append(r.skipped, fmt.Errorf("%s was skipped, because it has no readable entry", shell.Path(nameOf(layout.WALDir))))
		files.Close()
		files.WAL = nil
	}
	var own *source
	if files.WAL != nil {
		own = &source{Log: files.WAL, name: nameOf(layout.WALDir), isBehind: files.WALIsBehind()}
		if files.Database != nil {
			own.bumpedTo = files.Database.BumpedTo
		}
		r.sources = append(r.sources, own)
	}
	if files.IsRunning() || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r.traces = append(r.traces, trace{name: nameOf(layout.SnapDir), index: files.Applied()})
	for _, d := range files.Databases() {
		b := &base{name: nameOf(d.Path), argument: nameOf(d.Path), source: d.Source, own: own, suspicion: d.Suspicion}
		if root != given {
			b.argument = given
		}
		r.traces = append(r.traces, trace{name: b.name, revision: d.RestorePoint})
		r.seen = append(r.seen, b.name)
		if d.Objection() != "" && r.Force {
			b.override(d.Objection())
			d.Err = nil
		}
		isCorrupt := d.IsCorrupt()
		if d.Err == nil {
			d.Err = b.read()
			isCorrupt = d.Err != nil
		}
		if d.Err != nil {
			r.skip(b, d.Err, isCorrupt)
		} else {
			r.databases = append(r.databases, b)
		}
	}
	return nil
}

// unusableError returns the reason why a member's database cannot be used, with its path as the user knows it.
func unusableError(name string, err error) error {
	if sourceErr, ok := errors.AsType[*recovery.SourceError](err); ok {
		if err = sourceErr.Fault; errors.Is(err, recovery.ErrInconsistent) {
			return fmt.Errorf("%s cannot be used without --force (%w: %s)", shell.Path(name), err, sourceErr.Why)
		}
	}
	return fmt.Errorf("%s cannot be used (%w)", shell.Path(name), err)
}

// findMembers returns the directory's own member or, if it has none, those below it. It skips the data that the restore command has kept.
// It finds nothing if root is empty.
func findMembers(root string) (layouts []memberfiles.Layout, err error) {
	if root == "" {
		return nil, nil
	}
	if own, ok := memberfiles.Locate(root); ok {
		return []memberfiles.Layout{own}, nil
	}
	entries, err := os.ReadDir(root)
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "journal.json" }) {
		return nil, nil
	}
	for _, entry := range entries {
		if !entry.IsDir() || entry.Name() == "lost+found" || scratch.OwnerOf(entry.Name()) != "" {
			continue
		}
		below, belowErr := findMembers(filepath.Join(root, entry.Name()))
		if !errors.Is(belowErr, fs.ErrNotExist) {
			err = errors.Join(err, belowErr)
		}
		layouts = append(layouts, below...)
	}
	return layouts, err
}
