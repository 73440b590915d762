package diagnose

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// walArchives expands to the archives that keepWAL creates, or to nothing.
const walArchives = "$(ls etcd-wal-*.tar.gz 2>/dev/null)"

// recoverFromSurvivor advises on a cluster whose majority has lost its data. Every host chooses the same survivor.
func (c cluster) recoverFromSurvivor() (string, []Step) {
	lost := c.members.where(Member.isLost)
	survivors := c.members.where(func(m Member) bool { return !m.isLost() && !m.is(NotStarted) })
	if len(survivors) == 0 && c.hasOwnDatabase() {
		return c.recoverFromDatabase()
	}
	if len(survivors) == 0 {
		return c.recoverFromBackup()
	}
	chosen := slices.MaxFunc(survivors, func(a, b Member) int { return cmp.Compare(a.response.Revision, b.response.Revision) })
	summary := fmt.Sprintf("Quorum is lost for good without %s, so the cluster must be restored from the data of %s.",
		series(lost.names()), series(survivors.names()))
	if !chosen.Local || c.Host.DataDir == "" {
		return summary, slices.Concat(c.archiveWAL(), c.goTo(members{chosen}))
	}
	steps := c.saveSnapshots(lost.in(Separate))
	if others := survivors.remote(); len(others) > 0 {
		steps = append(append(steps, Step{Text: "The other survivors may have newer writes, so fetch their WALs first."}), c.goTo(others)...)
	}
	return summary, append(steps, c.restoreOwnData()...)
}

// recoverFromDatabase advises on a cluster in which no member can start, although the database on this host is intact.
func (c cluster) recoverFromDatabase() (string, []Step) {
	summary := fmt.Sprintf("No member can start, but the database of %s is intact, so the cluster must be restored from it.", c.Host.Name)
	return summary, slices.Concat(c.saveSnapshots(c.members.in(Separate)), c.restoreOwnData(), []Step{{
		Text:        "If replay stops at a corrupt entry, the later writes are lost. Add the --before-revision flag that it prints.",
		Alternative: true,
	}})
}

// restoreOwnData returns the steps that restore the cluster from this host's database and from all WALs.
func (c cluster) restoreOwnData() (steps []Step) {
	text := "Recover every write in the surviving WALs, including those that a snapshot would lack, and restore this member. If diagnose " +
		"has archived a WAL on another host, copy that archive to the current directory first."
	if len(c.Host.Commands.Stop) == 0 {
		steps = append(steps, Step{Text: "Stop etcd on this host."})
	}
	replay := unlessExists(c.recovered(), c.Host.Commands.Stop, []string{c.replay(c.ownData())})
	return append(steps,
		Step{Text: text, Script: script(c.onThisHost(), replay, []string{c.restore(c.recovered())})},
		c.restoreOthers(c.recovered()))
}

// recoverFromBackup advises on a cluster in which no member has a usable database.
func (c cluster) recoverFromBackup() (string, []Step) {
	const summary = "No member has a usable database, so the cluster must be restored from a backup."
	steps := c.saveSnapshots(c.members.in(Separate))
	if c.Host == nil || c.Host.DataDir == "" {
		return summary, append(steps, Step{Text: "Run `etcd-drill restore BACKUP` on the host of a member. If any host still has a WAL, " +
			"run `etcd-drill replay BACKUP DATA-DIR --save FILE` there first, and restore that file instead."})
	}
	const backup = `"${BACKUP:?}"`
	sources := backup
	if c.hasOwnWAL() {
		sources += " " + c.ownWAL()
	}
	direct := c.restore(backup)
	replay := slices.Concat(unlessExists(c.recovered(), c.Host.Commands.Stop, []string{c.replay(sources)}), []string{c.restore(c.recovered())})
	if !c.hasOwnWAL() {
		replay = slices.Concat([]string{`test -n "` + walArchives + `" || exec ` + direct}, replay)
	}
	lastResort := "If no WAL continues the backup, all later writes are lost. In that case, restore the backup itself:"
	if len(c.members.in(Lost).remote()) > 0 {
		lastResort = fmt.Sprintf("If no WAL continues the backup, run `%s` on the other hosts, which may have an intact database. If none "+
			"does, all later writes are lost. In that case, restore the backup itself:", c.diagnose(nil, c.lostFlag(nil)))
	}
	return summary, append(steps,
		Step{
			Text: "Set BACKUP to your backup or to the directory of your backups. If diagnose has archived a WAL on another host, copy " +
				"that archive to the current directory. Then recover the writes in any WAL, and restore this member.",
			Script: script(c.onThisHost(), []string{": " + backup}, replay),
		},
		Step{
			Text:        lastResort,
			Script:      script(c.onThisHost(), []string{direct}),
			Alternative: true,
		},
		c.restoreOthers("the restored file"))
}

// recovered returns the name of the snapshot that replay saves.
func (c cluster) recovered() string { return "etcd-recovered-" + c.stamp() + ".db" }

// replay returns the command that saves recovered. It includes the uncommitted entries, because the lost members may have acknowledged
// them.
func (c cluster) replay(sources string) string {
	return fmt.Sprintf("%s replay %s %s --include-uncommitted --save %s", c.Program, sources, walArchives, c.recovered())
}

// restore returns the command that restores this host's member from a file, which is given as a word for the shell.
func (c cluster) restore(file string) string {
	flags := slices.Concat(c.Flags, c.ClientFlags)
	if !slices.Contains(flags, "--unit") {
		flags = append(flags, c.Host.Commands.RestoreFlags...)
	}
	return strings.TrimSpace(c.Program + " restore " + file + " " + shell.Join(flags...))
}

func (c cluster) restoreOthers(file string) Step {
	return Step{Text: fmt.Sprintf("Copy %s to the other hosts, and run the command that restore prints on each of them. If a host is gone "+
		"for good, add `--member NAME=PEER-URL` to the restore command above for each member that the cluster should have.", file)}
}

// ownData returns the directories of the member on this host, as arguments of replay.
func (c cluster) ownData() string {
	if c.Host.WALDir == "" {
		return shell.Path(c.Host.DataDir)
	}
	return shell.Path(c.Host.DataDir) + " " + c.ownWAL()
}

func (c cluster) ownWAL() string {
	return shell.Path(cmp.Or(c.Host.WALDir, filepath.Join(c.Host.DataDir, "member", "wal")))
}

// hasOwnWAL reports whether this host has a WAL that its member wrote in this cluster.
func (c cluster) hasOwnWAL() bool {
	local := c.members.local()
	return local.Local && c.Host.Data.HasWAL && !local.is(Separate, NoData, NotStarted, Removed)
}

// hasOwnDatabase reports whether only the WAL of the member on this host is corrupt, and the database is from this cluster.
func (c cluster) hasOwnDatabase() bool {
	return c.members.local().is(Corrupt) && c.Host.Data.IntactDB && (len(c.Host.Data.List) > 1 || len(c.members) == 1)
}

// keepWAL is archiveWAL for a member that cannot be restarted, in a cluster that may have to be restored.
func (c cluster) keepWAL() []Step {
	if c.members.hasQuorum() || !c.members.local().isLost() {
		return nil
	}
	return c.archiveWAL()
}

// archiveWAL returns the step that packs this host's WAL for a replay on a different host, if there is such a WAL.
func (c cluster) archiveWAL() []Step {
	if !c.hasOwnWAL() {
		return nil
	}
	file := fmt.Sprintf("etcd-wal-%s.tar.gz", c.Host.Data.Member)
	return []Step{{
		Text: fmt.Sprintf("This host's WAL may have acknowledged writes that no other member has. Archive it, and take %s to the host on "+
			"which diagnose tells you to run replay.", file),
		Script: script(c.onThisHost(), []string{"umask 077", fmt.Sprintf("tar -czf %s -C %s .", file, c.ownWAL())}),
	}}
}
