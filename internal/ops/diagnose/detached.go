package diagnose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file advises on a member that runs on other files than those in its data directory, because they have been deleted, moved or
// replaced. It keeps working until its next restart, which switches to whatever is there.

// isDetached reports whether the member on this host is known not to run on the files on which it would restart.
func (c cluster) isDetached() bool {
	h := c.Host
	if h == nil {
		return false
	}
	runsHere := h.Data.Locked || len(c.occupiedURLs) > 0
	ignoresOwnFiles := h.HasAllSettings && runsHere && c.leavesFilesUnused()
	return h.Data.Use.OpenDB != "" || ignoresOwnFiles
}

// mayBeDetached reports whether that is one of two readings. The other is that the directory is not the member's, but a copy, for example.
func (c cluster) mayBeDetached() bool { return c.leavesFilesUnused() && c.Host.Data.Use.Exists }

func (c cluster) leavesFilesUnused() bool {
	return c.members.local().running && len(c.Host.Data.Use.Unlocked) > 0
}

func (c cluster) unusedFiles() string {
	var paths []string
	for _, path := range c.Host.Data.Use.Unlocked {
		paths = append(paths, shell.Path(path))
	}
	return strings.Join(paths, " or ")
}

// useNotes says that it is unknown which files the running member uses, unless the summary does.
func (c cluster) useNotes(condition Condition) []string {
	local := c.members.local()
	if !local.running || c.isDetached() {
		return nil
	}
	switch err := c.Host.Data.UseErr; {
	case errors.Is(err, fs.ErrPermission):
		return []string{fmt.Sprintf("To check that %s still runs on the files in %s, run the command as root.",
			local.Name, shell.Path(c.Host.DataDir))}
	case err != nil:
		return []string{fmt.Sprintf("It could not be checked that %s still runs on the files in %s: %v.",
			local.Name, shell.Path(c.Host.DataDir), err)}
	case c.mayBeDetached() && condition != Unknown:
		return []string{c.describeDoubt()}
	case slices.Contains(c.Host.Data.Use.Unlocked, c.Host.layout().DB()) && !c.mayBeDetached():
		return []string{fmt.Sprintf("%s does not exist here, so the files of %s were not examined.", shell.Path(c.Host.DataDir), local.Name)}
	}
	return nil
}

func (c cluster) describeDoubt() string {
	return fmt.Sprintf("%s is running, but has not locked %s. Either it keeps its data elsewhere, or its files have been deleted or "+
		"replaced, and a restart would lose its data.", c.members.local().Name, c.unusedFiles())
}

// resolveDoubt advises on a member that may be detached.
func (c cluster) resolveDoubt() (string, []Step) {
	return c.describeDoubt(), append(c.saveDetached(c.members.local()), Step{Text: "Before any restart, run diagnose as root where etcd's " +
		"process is visible, with the data directory that etcd was started with. If the directory is only a copy, specify only URLs."})
}

// rescue advises on a detached member, and on an etcd at its addresses that may be one.
func (c cluster) rescue() (string, []Step) {
	h := c.Host
	m := c.members.local()
	m.Name = cmp.Or(m.Name, h.Name, "etcd")
	summary := fmt.Sprintf("%s does not use %s. Its files have been deleted, moved or replaced, so a restart would lose its data.",
		m.Name, c.unusedFiles())
	var find []Step
	if h.Data.Use.OpenDB == "" && len(c.occupiedURLs) > 0 {
		summary = fmt.Sprintf("The etcd that responds at %s does not use the data in %s.", series(c.occupiedURLs), shell.Path(h.DataDir))
		find = []Step{{Text: "Find that process with `ss -ltnp`. If it is a different etcd, stop it, or give one of the two other ports. If " +
			"it is this member, its files have been deleted or replaced or its setting has changed, and it must not restart on the wrong data."}}
	}
	if c.hasStray {
		if m = c.occupant; m.Name != h.Name {
			return summary, append(find, c.again())
		}
	}
	steps := slices.Concat(c.saveDetached(m), find)
	others := c.members.remote().listed()
	if len(others) > 0 {
		steps = append(steps, Step{Text: "Do not restart any member until you know whether the others still have their files."})
		steps = append(steps, c.goTo(others)...)
	}
	if len(others.voters().in(Serving)) >= c.members.majority() {
		steps = append(steps, c.retire())
	}
	if !m.is(Serving) || c.isManaged() {
		return summary, append(steps, Step{Text: fmt.Sprintf("If nothing else is left, stop etcd, and move %s aside. The saved file can "+
			"then serve as the backup.", shell.Path(filepath.Join(h.DataDir, "member")))}, c.again())
	}
	return summary, slices.Concat(steps, c.restoreDetached(m, len(others) > 0), []Step{c.again()})
}

// retire returns the alternative that turns a detached member into one that has lost its data, which the other members can replace.
func (c cluster) retire() Step {
	text := "If the cluster is healthy on all other hosts, set the files here aside and stop this member, so that diagnose can replace it:"
	if len(c.Host.Commands.Stop) == 0 {
		text = "If the cluster is healthy on all other hosts, set the files here aside. Then stop this member, so that diagnose can replace it:"
	}
	step := c.control("retire", text, slices.Concat(c.moveAside(), c.Host.Commands.Stop))
	step.Alternative = true
	return step
}

// restoreDetached returns the alternative that restores the cluster from a detached member. It saves the data again, because the member
// accepts writes until it stops.
func (c cluster) restoreDetached(m Member, hasOthers bool) []Step {
	file := c.recovered()
	text := "To keep the data, stop all clients. Then save it again, and restore this member from it:"
	var then []string
	if hasOthers {
		text = "To keep the data if the cluster cannot spare this member, or other hosts have the same problem, stop all clients. Then save " +
			"the data again, and restore the cluster from it:"
		then = append(then, "Copy "+file+" to the other hosts, and run the command that restore prints on each of them.")
	}
	if len(c.Host.Commands.Stop) == 0 {
		then = append(then, "Restart etcd only when the restore is complete on every host. If restore asks you to stop etcd, do that, and run "+
			"`etcd-drill restore --force "+file+"`.")
	}
	step := c.saveStep(m, "rescue", text, file)
	step.commands = append(step.commands, c.restore(file, "--force", c.memberFlag()))
	step.effect.isLocal = true
	step.Alternative = true
	return append(c.chooseMembers(), step, Step{Text: strings.Join(then, " "), Alternative: true})
}

// saveDetached returns the step that saves the data of a member that may be detached, if there is a way to.
func (c cluster) saveDetached(m Member) []Step {
	if !m.responds() && c.Host.Data.Use.OpenDB == "" {
		return nil
	}
	file := c.snapshotFile(m)
	text := fmt.Sprintf("Do not restart %s. First save its data in %s.", m.Name, file)
	switch {
	case c.copiesOpenDB(m):
		text += " Stop the clients if you can, because a write can corrupt the copy."
	case etcdversion.ReopensDatabase(m.response.Status.Version):
		text += fmt.Sprintf(" If its database has been deleted, etcd %s hangs or saves the wrong file. In that case, run diagnose as root "+
			"where etcd's process is visible.", m.response.Status.Version)
	}
	return []Step{c.saveStep(m, "save", text, file)}
}

// saveStep returns a step that saves a detached member's current data in a file, which is a word for the shell.
func (c cluster) saveStep(m Member, action, text, file string) Step {
	db := c.Host.Data.Use.OpenDB
	if !c.copiesOpenDB(m) {
		return Step{Text: text, commands: c.snapshotCommands(file), effect: effect{action: action, contacts: members{m}}}
	}
	// The pause lets etcd commit its last batch of writes.
	copyDB := fmt.Sprintf("(umask 077; sleep 1; cat %s >%s.part; mv %[2]s.part %[2]s)", db, file)
	return Step{Text: text, commands: []string{copyDB}, effect: effect{action: action, target: db, isLocal: true}}
}

// copiesOpenDB reports whether a member's data must be read from its process, because it cannot be relied on to save a snapshot.
func (c cluster) copiesOpenDB(m Member) bool {
	return c.Host.Data.Use.OpenDB != "" && (!m.responds() || etcdversion.ReopensDatabase(m.response.Status.Version))
}
