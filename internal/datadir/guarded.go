package datadir

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// A guarded exchange moves the entries of the member directory and the WAL directory one by one. Two files keep etcd from starting until
// all entries have been moved.
const (
	// startGuardName is a regular file in the data directory. etcd exits if it finds both "member" and "proxy" there, before it opens any
	// file (identifyDataDirOrDie in etcdmain/etcd.go). If it finds only "proxy", etcd 3.6 and later panic, and etcd 3.5 exits because it
	// cannot use the file as a directory.
	startGuardName = "proxy"
	// walGuardName is a file in the WAL directory. It stops an etcd that had already passed the first check. Without any *.wal file, that
	// etcd would bootstrap a new member, which removes the WAL directory with everything in it (Create in wal/wal.go).
	walGuardName = "etcd-drill-guard.wal"

	guardText = "This file keeps etcd from starting while etcd-drill replaces the member's data. Do not remove it.\n" +
		"If etcd-drill restore was interrupted, run the same command again.\n"
)

func (p paths) startGuard() string { return filepath.Join(p.data, startGuardName) }
func (p paths) walGuard() string   { return filepath.Join(p.wal, walGuardName) }

func (d *Dir) placeGuards() error {
	for _, guard := range []string{d.startGuard(), d.walGuard()} {
		if err := d.makeDir(filepath.Dir(guard)); err != nil {
			return err
		}
		if err := d.writeFile(guard, []byte(guardText)); err != nil {
			return err
		}
	}
	return d.makeDir(d.live().member)
}

func (d *Dir) removeGuards() error {
	if err := d.remove(d.walGuard()); err != nil {
		return err
	}
	return d.remove(d.startGuard())
}

// exchangeGuarded moves the live data out and the incoming data in. The journal separates the two halves, so each can be repeated.
func (d *Dir) exchangeGuarded(r *record, locks *lockSet) error {
	live := d.live()
	in := d.slot(r.In)
	out := d.slot(r.Out)
	if err := locks.acquire(live, in); err != nil {
		return err
	}
	if !exists(d.startGuard()) || !exists(d.walGuard()) { // someone removed them after an interruption
		if err := d.placeGuards(); err != nil {
			return err
		}
	}
	if r.Method == movingOut {
		if err := checkContent(in, r.InContent); err != nil {
			return err
		}
		if err := d.move(live, out, out); err != nil {
			return err
		}
		r.Method = movingIn
		if err := d.savePending(*r); err != nil {
			return err
		}
	}
	if err := d.move(in, live, out); err != nil {
		return err
	}
	if err := checkContent(live, r.InContent); err != nil {
		return err
	}
	if r.copiesWAL() {
		return d.copyWAL(out, out.walCopy())
	}
	return nil
}

// move moves a member's data entry by entry. It never overwrites an entry. A conflicting entry, which a failed etcd start may have
// left behind, is moved to aside.
func (d *Dir) move(from, to, aside place) error {
	if err := d.moveEntries(from.member, to.member, filepath.Dir(aside.member), d.walEntry); err != nil {
		return err
	}
	except := []string{walGuardName, storeName, "lost+found"}
	if d.separateWAL && from.wal == d.wal { // the directory may also hold the user's files, such as the backup
		names, _ := readNames(from.wal) // moveEntries reports the error
		except = append(except, slices.DeleteFunc(names, isWALEntry)...)
	}
	return d.moveEntries(from.wal, to.wal, aside.wal, except...)
}

// isWALEntry reports whether etcd creates files with such a name in its WAL directory.
func isWALEntry(name string) bool {
	return slices.Contains([]string{".wal", ".tmp", ".broken"}, filepath.Ext(name))
}

func (d *Dir) moveEntries(from, to, aside string, except ...string) error {
	names, err := readNames(from)
	if err != nil {
		return err
	}
	for _, name := range names {
		if slices.Contains(except, name) {
			continue
		}
		target := filepath.Join(to, name)
		if exists(target) {
			if err := d.moveInto(target, filepath.Join(aside, name+".conflict-"+rand.Text()[:8])); err != nil {
				return err
			}
		}
		if err := d.moveInto(filepath.Join(from, name), target); err != nil {
			return err
		}
	}
	return nil
}

// moveInto renames a file or directory, and creates the target's parent if it is missing.
func (d *Dir) moveInto(from, to string) error {
	if err := d.makeDir(filepath.Dir(to)); err != nil {
		return err
	}
	return d.rename(from, to)
}

// copiesWAL reports whether the job leaves a separate WAL directory without a WAL. etcd removes such a directory when it starts, so the
// WAL that is kept in it must be copied to the data directory.
func (r record) copiesWAL() bool { return r.SeparateWAL && !r.InContent.WAL }

// walCopy returns the directory for that copy.
func (p place) walCopy() string { return filepath.Join(filepath.Dir(p.member), "wal") }

// copyWAL copies a slot's WAL segments to dir.
func (d *Dir) copyWAL(slot place, dir string) error {
	files, err := slot.walFiles()
	if err != nil {
		return err
	}
	for _, path := range files {
		if err := d.makeDir(dir); err != nil {
			return err
		}
		source, err := os.Open(path)
		if err != nil {
			return err
		}
		err = d.writeFrom(filepath.Join(dir, filepath.Base(path)), source)
		_ = source.Close() // the file was only read
		if err != nil {
			return fmt.Errorf("keep a copy of the WAL: %w", err)
		}
	}
	return nil
}
