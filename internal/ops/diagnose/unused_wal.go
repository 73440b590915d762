package diagnose

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file advises on a WAL in the data directory of a member whose --wal-dir points elsewhere. etcdutl writes it there unless it gets the
// same flag. etcd then takes its IDs from the old WAL, and applies that WAL to the restored database, or exits.

// UnusedWAL says how such a WAL relates to the member's database.
type UnusedWAL int

// The values of UnusedWAL.
const (
	// NoUnusedWAL also stands for a WAL that cannot be read.
	NoUnusedWAL UnusedWAL = iota
	// OutdatedWAL means that nothing speaks against the WAL in use, as after a copy to --wal-dir.
	OutdatedWAL
	// MatchingWAL means that the database belongs to the unused WAL, and not to the one in --wal-dir.
	MatchingWAL
	// AmbiguousWAL means that the database is as a restore has left it, but that both WALs may start with that restore.
	AmbiguousWAL
	// IgnoredRestore means that a restore has written the unused WAL, and that etcd has since run on a different one.
	IgnoredRestore
)

func (h Host) unusedWALDir() string { return filepath.Join(h.DataDir, "member", "wal") }

// examineUnusedWAL returns the value of Data.UnusedWAL. A stopped member's files must have been verified.
func (h Host) examineUnusedWAL() UnusedWAL {
	if h.WALDir == "" || isSameDir(h.unusedWALDir(), h.WALDir) {
		return NoUnusedWAL
	}
	if names, _ := wal.Files(h.unusedWALDir()); h.Data.Locked && len(names) > 1 { // a restore writes one file
		return OutdatedWAL
	}
	unused, err := wal.Open(h.unusedWALDir())
	if err != nil {
		return NoUnusedWAL
	}
	defer unused.Close()
	if unused.Running { // etcd has been started before its setting was changed
		return NoUnusedWAL
	}
	used, err := wal.Open(h.WALDir)
	if err != nil && h.Data.HasWAL {
		return OutdatedWAL
	} else if err != nil {
		used = &wal.Log{}
	}
	defer used.Close()
	var applied uint64
	if h.Data.sample != nil {
		applied = h.Data.sample.index
	}
	return classifyWAL(outlineOf(unused), outlineOf(used), applied)
}

func isSameDir(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// outline is what classifyWAL needs to know about a WAL. It is the zero value if there is none.
type outline struct {
	member, cluster uint64
	first           uint64
	last            wal.Position
	restored        bool
}

func outlineOf(l *wal.Log) outline {
	return outline{member: uint64(l.Member), cluster: uint64(l.Cluster), first: l.First(), last: l.Last(), restored: l.Restored}
}

// classifyWAL compares both WALs with the index of the database's last applied entry, which is 0 if it is unknown.
func classifyWAL(unused, used outline, applied uint64) UnusedWAL {
	reachesDatabase := applied > 0 && applied <= unused.last.Index
	isPristine := unused.restored && unused.last.Term <= 1
	// Once its first file has been purged, a WAL no longer shows whether it has started with a restore.
	mayContinue := used.member == unused.member && used.cluster == unused.cluster && (used.restored || used.first > 1)
	switch {
	case reachesDatabase && used.last.Index < applied, reachesDatabase && isPristine && !mayContinue:
		return MatchingWAL
	case reachesDatabase && isPristine && used.last != unused.last:
		return AmbiguousWAL
	case isPristine && !mayContinue && used.last.Index > 0:
		return IgnoredRestore
	}
	return OutdatedWAL
}

// hasMisplacedWAL reports whether the unused WAL needs attention before anything else.
func (c cluster) hasMisplacedWAL() bool {
	d := c.Host.Data
	isGivenUp := c.isDeclaredLost(c.members.local()) || d.JoinsAs != ""
	return !isGivenUp && slices.Contains([]UnusedWAL{MatchingWAL, AmbiguousWAL, IgnoredRestore}, d.UnusedWAL)
}

// fixWAL advises on such a WAL.
func (c cluster) fixWAL() (string, []Step) {
	h := c.Host
	unused, used := shell.Path(h.unusedWALDir()), shell.Path(h.WALDir)
	old := fmt.Sprintf(`old=%s"$(date -u +%%Y%%m%%dT%%H%%M%%SZ)"; mkdir -p -m 700 "$old"`, shell.Path(filepath.Join(h.DataDir, oldDataPrefix)))
	retire := fmt.Sprintf(`mv -T %s "$old/unused-wal"`, unused)
	// The unused WAL stays complete until the last command, so the script can be repeated after an interruption.
	move := c.control("move-wal", fmt.Sprintf("Set any WAL in %s aside, and put this one in its place. Nothing is deleted.", used),
		slices.Concat(h.Commands.Stop, []string{
			old,
			fmt.Sprintf(`test -d %s || { mkdir -p -m 700 %[1]s; chown --reference=%s %[1]s; }`, used, unused),
			`mkdir -p "$old/wal"`,
			fmt.Sprintf(`find %s/ -maxdepth 1 -type f -exec mv -t "$old/wal" {} +`, used), // it may be a mount point
			fmt.Sprintf("cp -p %s/*.wal %s/", unused, used),
			retire,
		}))
	keep := c.control("keep-wal", fmt.Sprintf("To keep the WAL in %s and the writes in it, set the unused one aside:", used),
		[]string{old, retire})
	keep.Alternative = true
	again := c.again()
	again.Script = c.diagnoseHere(nil) // this member must not be passed on as lost

	if h.Data.UnusedWAL == IgnoredRestore {
		summary := fmt.Sprintf("A restore has written a WAL to %s, but etcd has run on the one in its --wal-dir, %s. If that is the old WAL, "+
			"etcd has applied the writes after the backup again.", unused, used)
		return summary, slices.Concat(c.saveSnapshots(members{c.members.local()}), c.restoreBackup("To repeat the restore", "--force"),
			[]Step{keep, again})
	}
	if len(h.Commands.Stop) == 0 {
		move.Text = "First stop whatever restarts etcd. " + move.Text
	}
	if h.Data.UnusedWAL == AmbiguousWAL {
		move.Text = fmt.Sprintf("If the WAL in %s is from before the last restore: %s", used, move.Text)
		move.Alternative = true
		return fmt.Sprintf("A restore has written a WAL to %s, but etcd's --wal-dir is %s, whose WAL may be older.", unused, used),
			[]Step{move, keep, again}
	}
	return fmt.Sprintf("The WAL that belongs to the database is in %s, but etcd's --wal-dir is %s.", unused, used), []Step{move, again}
}
