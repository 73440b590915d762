package datadir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// A running etcd keeps its database and its WAL open and locked. It does not notice if they are deleted, moved or replaced, and the files
// in their place may have the same IDs, so only the locks and the open files show what it runs on.

// Use describes which of a member's files are in use. etcd briefly releases its database when it defragments it or receives a snapshot, so
// one observation is not conclusive.
type Use struct {
	// Unlocked lists the database and the WAL directory, unless a process has locked them. They may be missing.
	Unlocked []string
	// Exists is set if an unlocked WAL exists, or the data directory of an unlocked database.
	Exists bool
	// OpenDB is set if a visible process runs on files that have been taken from these directories. It is the path under /proc at which
	// that process's database can be read.
	OpenDB string
}

// Equal reports whether two observations are the same.
func (u Use) Equal(other Use) bool {
	return slices.Equal(u.Unlocked, other.Unlocked) && u.Exists == other.Exists && u.OpenDB == other.OpenDB
}

// ObserveUse finds out whether the member's files are in use. It does not open a file whose lock the kernel lists.
func ObserveUse(layout Layout) (u Use, err error) {
	isHeld, err := hasLock(layout.DB())
	if err != nil {
		return Use{}, err
	}
	if !isHeld {
		u.Unlocked = []string{layout.DB()}
		u.Exists = exists(layout.DataDir)
	}
	segments, err := place{wal: layout.walDir()}.walFiles()
	if err != nil {
		return Use{}, err
	}
	// etcd releases the old segments, but never the newest one.
	if isHeld = false; len(segments) > 0 {
		if isHeld, err = hasLock(segments[len(segments)-1]); err != nil {
			return Use{}, err
		}
	}
	if !isHeld {
		u.Unlocked = append(u.Unlocked, layout.walDir())
		u.Exists = u.Exists || len(segments) > 0
	}
	if len(u.Unlocked) > 0 {
		u.OpenDB = findOpenDB(layout)
	}
	return u, nil
}

func (l Layout) walDir() string { return cmp.Or(l.WALDir, filepath.Join(l.DataDir, "member", "wal")) }

// hasLock reports whether a process has locked a database or a WAL segment for writing. It needs only read access.
func hasLock(path string) (bool, error) {
	if _, isVisible := visibleLock(path); isVisible {
		return true, nil
	}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer file.Close() //nolint:errcheck // read-only
	if err = testWALLock(file); err == nil {
		err = lockError(file, unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB))
	}
	if errors.Is(err, ErrLocked) {
		return true, nil
	}
	return false, err
}

// findOpenDB returns Use.OpenDB. It sees only the processes in this PID namespace and, without root, only those of this user.
func findOpenDB(layout Layout) string {
	locks, _ := bounded.ReadFile("/proc/locks", bounded.Record) // without it, no process is visible
	for line := range strings.Lines(string(locks)) {
		// bbolt's lock is listed as "1: FLOCK ADVISORY WRITE PID ..."; see proc_locks(5).
		if fields := strings.Fields(line); len(fields) > 4 && fields[1] == "FLOCK" && fields[3] == "WRITE" {
			if db := layout.formerDBOf("/proc/" + fields[4]); db != "" {
				return db
			}
		}
	}
	return ""
}

// formerDBOf returns the descriptor of a process's database, if that or its WAL has been taken from the layout's directories.
func (l Layout) formerDBOf(process string) string {
	// The kernel shows paths without symbolic links. One that cannot be resolved matches nothing.
	ownDB, _ := realPath(l.DB())
	ownWAL, _ := realPath(l.walDir())
	var db string
	var hasDeletedFile bool
	for _, descriptor := range glob.In(process, "fd/*") {
		target, _ := os.Readlink(descriptor) // it may have been closed
		path, isDeleted := strings.CutSuffix(target, " (deleted)")
		if strings.HasSuffix(path, "/snap/db") {
			db = descriptor
		}
		isOwn := path == ownDB || filepath.Dir(path) == ownWAL && filepath.Ext(path) == ".wal"
		hasDeletedFile = hasDeletedFile || isDeleted && isOwn
	}
	if hasDeletedFile || db != "" && !isSameFile(db, l.DB()) && wasStartedOn(process, l.DataDir) {
		return db
	}
	return ""
}

// wasStartedOn reports whether a process has a data directory in its settings, and sees the same file systems as this one.
func wasStartedOn(process, dataDir string) bool {
	arguments, _ := bounded.ReadFile(process+"/cmdline", bounded.Record) // the process may have exited
	variables, _ := bounded.ReadFile(process+"/environ", bounded.Record)
	settings := "\x00" + string(arguments) + "\x00" + string(variables)
	hasSetting := slices.ContainsFunc([]string{"-data-dir=", "-data-dir\x00", "\x00ETCD_DATA_DIR="}, func(prefix string) bool {
		_, rest, found := strings.Cut(settings, prefix)
		value, _, _ := strings.Cut(rest, "\x00")
		return found && filepath.Clean(value) == dataDir
	})
	return hasSetting && isSameFile(process+"/ns/mnt", "/proc/self/ns/mnt")
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
