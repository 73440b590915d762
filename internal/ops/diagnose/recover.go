package diagnose

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// The user takes each member's files from host to host, and restores the cluster on the last one. replay then starts from whichever file
// reaches farthest, so no host has to compare them.

// recoverCluster advises on a cluster that no restart can bring back.
func (c cluster) recoverCluster() (string, []Step) {
	if c.view.partial {
		return c.recoverWithoutList()
	}
	lost := c.members.listed().where(Member.isLost)
	survivors := c.members.where(func(m Member) bool { return !m.isLost() && !m.is(NotStarted) })
	summary := "No usable database was found, so the cluster must be restored from a backup."
	switch moved := lost.where(Member.respondsElsewhere); {
	case len(moved) > 0:
		summary = fmt.Sprintf("%s not respond at the %s in the member list, so the cluster must be restored from the members' files.",
			subject(moved, "does", "do"), english.PluralWord(len(moved), "address", "addresses"))
	case len(survivors) > 0:
		summary = fmt.Sprintf("Without %s, the cluster cannot regain quorum, so it must be restored from the data of %s.",
			series(lost.names()), series(survivors.names()))
	case c.hasDatabase():
		summary = "No member can start, but a database is intact, so the cluster must be restored from it."
	case !c.needsBackup():
		summary = "No member can start, but the WAL reaches back to the first write, so the cluster must be restored from it."
	case c.hasRemains():
		summary = "No usable database was found, but a corrupt one still has keys. The cluster must be restored from what replay " +
			"recovers, or from a backup."
	}
	if c.Host == nil || c.Host.DataDir == "" {
		if len(survivors) == 0 {
			return "No member is known to have its data, so the cluster must be restored.", []Step{{Text: "Run this command on a " +
				"member's host, or with --data-dir on a copy of a member's files. They may reach farther than any backup."}}
		}
		return summary, append(c.goTo(survivors), c.declareGone(survivors.where(func(m Member) bool { return !m.running }))...)
	}
	var steps []Step
	unread := c.members.remote().in(Lost).where(func(m Member) bool { return !c.hasArchiveOf(m) && !m.respondsElsewhere() })
	if len(unread) > 0 {
		steps = append(steps, Step{Text: fmt.Sprintf("A member that is declared lost may still have the newest writes. Unless the files of %s "+
			"are gone, run diagnose there first, archive the files as it shows, and copy the archives to this directory.", series(unread.names()))})
	}
	return summary, append(steps, c.restoreSteps(c.recoveryText())...)
}

// recoverWithoutList advises on a host that knows only the members in its settings, too few of which have their data.
func (c cluster) recoverWithoutList() (string, []Step) {
	summary := "No member list was found on this host, and its settings may not list all members."
	if c.Host.FilesOnly {
		summary = fmt.Sprintf("No member list was found in %s. Check that this is the data directory.", shell.Path(c.Host.DataDir))
	}
	steps := slices.Concat(c.archive(), c.goTo(c.unaccounted()), c.declareGone(c.unaccounted()))
	elsewhere := Step{
		Text:        "If the cluster has members that are not shown here, run this on their hosts:",
		Script:      c.diagnose(nil, c.login(), lostFlag(c.knownLost(Member{}))),
		Alternative: true,
	}
	if c.Host.FilesOnly {
		elsewhere = Step{Text: "If the cluster has other members, add their client URLs, or run this command on their files."}
	}
	steps = append(steps, elsewhere)
	if c.Host.DataDir == "" || len(c.unaccounted()) > 0 {
		return summary, steps
	}
	restore := c.restoreSteps("If it has no other member, or none with data, restore it here. " + c.recoveryText())
	for i := range restore {
		restore[i].Alternative = true
	}
	return summary, append(steps, restore...)
}

func (c cluster) recoveryText() string {
	then := "restore this member"
	if c.Host.Distribution != nil {
		then = "save them in " + c.recovered()
	}
	if c.needsBackup() && c.hasRemains() {
		return "Recover the data from the corrupt database's pages and the WAL, and " + then + ". If you have a backup, set BACKUP to it first."
	}
	if c.needsBackup() {
		return "Set BACKUP to your backup or to the directory of your backups. Then add the writes in any surviving WAL, and " + then + "."
	}
	return "Recover every write in the surviving files, and " + then + ". If you have a backup, set BACKUP to it first. It is " +
		"used only if it leads farther."
}

// hasDatabase reports whether a database of this cluster may be intact on this host or in an archive.
func (c cluster) hasDatabase() bool {
	if c.hasOwnFiles() && (c.Host.Data.Holds.Database || c.Host.Data.Locked) {
		return true
	}
	return c.members.has(func(m Member) bool { return slices.Contains(c.Archives, archivePrefix+m.ID.String()+databaseSuffix) })
}

// hasRemains reports whether a corrupt database of this cluster still has keys, on this host or in an archive.
func (c cluster) hasRemains() bool {
	return c.hasOwnFiles() && c.Host.Data.Holds.Remains ||
		c.members.has(func(m Member) bool { return slices.Contains(c.Archives, archivePrefix+m.ID.String()+corruptSuffix) })
}

// needsBackup reports whether no file on hand is known to be enough for a recovery.
func (c cluster) needsBackup() bool {
	return !c.hasDatabase() && (!c.hasOwnFiles() || !c.Host.Data.Holds.WholeWAL)
}

func (c cluster) hasArchiveOf(m Member) bool {
	return slices.ContainsFunc(c.Archives, func(name string) bool { return strings.HasPrefix(name, archivePrefix+m.ID.String()+"-") })
}

// restoreSteps returns the steps that restore the cluster on this host.
func (c cluster) restoreSteps(text string) []Step {
	step := c.restoreFromFiles(text)
	if len(c.Host.Commands.Stop) == 0 && c.Host.Data.Locked {
		return []Step{{Text: c.stopByHand(), effect: effect{restores: true}}, c.again()}
	}
	clients := []string{report.StopLockHolders, report.StartLastLeaderFirst}
	if c.User != "" || c.members.has(func(m Member) bool { return m.needsLogin }) {
		clients = append(clients, report.RestartPasswordClients)
	}
	if c.hasNewAddresses() && len(c.members) > 1 {
		clients = append(clients, "Stop etcd on the other hosts, because restore refuses while their members may have quorum.")
		if c.members.remote().has(func(m Member) bool { return !m.answersPeers && c.newPeerURLs(m) == nil }) {
			step.Text += " If other hosts have new addresses too, first set MEMBERS to NAME=PEER-URL for each member, separated by commas."
		}
	}
	steps := slices.Concat([]Step{{Text: strings.Join(clients, " "), effect: effect{restores: true}}}, c.chooseMembers(), []Step{step, {
		Text:        "If replay stops and prints commands, run the one that recovers the most, and then the script above again.",
		Alternative: true,
	}})
	if d := c.Host.Distribution; d != nil {
		steps = append(steps, Step{Text: fmt.Sprintf("Then restore that file, or one of its own snapshots, with %s:", d.Title)})
		for paragraph := range strings.SplitSeq(d.Procedure(c.recovered()), "\n\n") {
			title, commands, _ := strings.Cut(paragraph, "\n")
			steps = append(steps, Step{Text: title, Script: strings.TrimSpace(commands), Alternative: true})
		}
		return steps
	}
	if c.needsBackup() {
		lastResort := step
		lastResort.Text = "If no WAL continues the backup, all later writes are lost. In that case, restore the backup itself:"
		lastResort.commands = []string{c.restore(`"${BACKUP:?}"`, c.memberFlag())}
		lastResort.Alternative = true
		steps = append(steps, lastResort)
	}
	if c.Host.Data.Inconsistent {
		steps = append(steps, Step{
			Text: "If nothing else is left, keep the copy and use this member's database as it is, with keys missing or outdated. " +
				"`restore --force` accepts it, and etcd may also start on it.",
			Alternative: true,
		})
	}
	if len(c.members) > 1 || c.view.partial {
		steps = append(steps, Step{Text: copyToOthers})
	}
	return steps
}

const copyToOthers = "Copy the restored file to the hosts of any other restored members, and run the command that restore prints on each " +
	"of them."

// recovered returns the name of the snapshot that replay saves.
func (c cluster) recovered() string { return "etcd-recovered-" + c.stamp() + ".db" }

// restoreFromFiles returns the step that replays all files on hand, and restores the result. It includes the uncommitted entries, because
// the lost members may have acknowledged them.
func (c cluster) restoreFromFiles(text string, flags ...string) Step {
	flags = append(flags, c.memberFlag())
	sources := "set -- ${BACKUP:+\"$BACKUP\"} "
	var commands []string
	if c.hasOwnFiles() {
		commands = []string{strings.TrimSpace(sources + c.ownFiles() + " " + c.archives())}
	} else { // replay takes a file in the first place for the backup
		commands = []string{"set -- " + c.archives()}
		if c.Host.Distribution == nil {
			commands = append(commands, `test $# -gt 0 || exec `+c.restore(`"${BACKUP:?}"`, flags...))
		}
		commands = append(commands, `set -- "${BACKUP:-$1}" "$@"`)
	}
	commands = c.replayAndRestore(commands, flags...)
	return Step{Text: text, commands: commands, effect: effect{action: "restore", target: c.Host.DataDir, isLocal: true, restores: true}}
}

// replayAndRestore extends commands that set the shell's arguments to the sources for replay. flags are restore's.
func (c cluster) replayAndRestore(commands []string, flags ...string) []string {
	replay := fmt.Sprintf(`%s replay "$@" --optional-backup --include-uncommitted --save %s`, c.Program, c.recovered())
	commands = slices.Concat(commands, []string{"if test ! -e " + c.recovered() + "; then"},
		indent(slices.Concat(c.Host.Commands.Stop, []string{replay})), []string{"fi"})
	if c.Host.Distribution == nil {
		commands = append(commands, c.restore(c.recovered(), flags...))
	}
	return commands
}

// archives returns shell words that expand to the archives of the other members.
func (c cluster) archives() string {
	var patterns []string
	for _, m := range c.members.remote().listed() {
		patterns = append(patterns, archivePrefix+m.ID.String()+"-*.tar.gz")
	}
	if c.view.partial {
		patterns = []string{archivePrefix + "*.tar.gz"}
	}
	if len(patterns) == 0 {
		return ""
	}
	return fmt.Sprintf(`$(find . -maxdepth 1 -name '%s')`, strings.Join(patterns, "' -o -name '"))
}

// restore returns the command that restores this host's member. Its arguments are words for the shell.
func (c cluster) restore(file string, words ...string) string {
	h := c.Host
	flags := slices.Concat(c.Flags, c.ClientFlags)
	if !slices.Contains(flags, "--unit") {
		flags = append(flags, h.Commands.RestoreFlags...)
	}
	if h.FilesOnly {
		flags = append(flags, "--manifest-dir", "none", "--unit", "none")
		if h.WALDir == "" && !h.Data.HasWAL {
			flags = append(flags, "--wal-dir", c.ownWAL())
		}
		words = append(words, "--name", cmp.Or(quoteIfSet(h.Name), `"${NAME:?Set NAME to the name of this member}"`))
	}
	return strings.TrimSpace(strings.Join(slices.Concat([]string{c.Program, "restore", file}, words, []string{shell.Join(flags...)}), " "))
}

func quoteIfSet(text string) string {
	if text == "" {
		return ""
	}
	return shell.Quote(text)
}

// ownFiles returns the directories of the member on this host, as arguments of replay.
func (c cluster) ownFiles() string {
	var dirs []string
	if c.Host.WALDir == "" || c.Host.Data.HasDB {
		dirs = append(dirs, shell.Path(c.Host.DataDir))
	}
	if c.Host.WALDir != "" && c.Host.Data.HasWAL {
		dirs = append(dirs, shell.Path(c.Host.WALDir))
	}
	return strings.Join(dirs, " ")
}

func (c cluster) ownWAL() string {
	return cmp.Or(c.Host.WALDir, filepath.Join(c.Host.DataDir, "member", "wal"))
}

// offerArchive returns archive's step if the cluster has no quorum, because diagnose on a different host may then ask for these files. It
// is an alternative unless a restore is likely, because an archive that has become outdated would still stand for its member.
func (c cluster) offerArchive() []Step {
	if c.members.hasQuorum() {
		return nil
	}
	steps := c.archive()
	if len(steps) > 0 && !c.members.local().isLost() && !c.hasNewAddresses() {
		steps[0].Text = "If the cluster must be restored on a different host, it needs this host's files. In that case, archive them, and " +
			"copy all files named " + archivePrefix + "* to the directory in which you run diagnose there:"
		steps[0].Alternative = true
	}
	return steps
}

// archive returns the step that packs this host's files for a replay on a different host, if it has any.
func (c cluster) archive() []Step {
	if !c.hasOwnFiles() {
		return nil
	}
	d := c.Host.Data
	prefix := archivePrefix + cmp.Or(c.members.local().ID, d.Member).String()
	commands := []string{"umask 077"}
	var renames []string
	pack := func(file, dir, content string) {
		// tar exits with 1 if a running member has changed a file, and replay verifies the files anyway.
		commands = append(commands, fmt.Sprintf("tar -czhf %s.part --exclude '*.tmp' -C %s %s || test $? = 1", file, shell.Path(dir), content))
		renames = append(renames, fmt.Sprintf("mv %s.part %[1]s", file))
	}
	hasDatabase := true
	switch {
	case d.Holds.Database || d.Locked:
		pack(prefix+databaseSuffix, c.Host.DataDir, "member")
	case d.Holds.Remains: // several corrupt databases together may prove what one cannot
		pack(prefix+corruptSuffix, c.Host.DataDir, "member")
	default:
		hasDatabase = false
	}
	if d.HasWAL && (!hasDatabase || c.Host.WALDir != "") {
		pack(prefix+walSuffix, c.ownWAL(), ".")
	}
	return []Step{{
		Text: "This host's files may have acknowledged writes that no other member has. Archive them, and copy all files named " +
			archivePrefix + "* to the directory in which you run diagnose on the next host.",
		commands: append(commands, renames...),
		effect:   effect{isLocal: true},
	}}
}
