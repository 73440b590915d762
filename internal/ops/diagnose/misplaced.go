package diagnose

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// This file advises on a member's files that are in the data directory, but not in the directory named member, where etcd looks for them.

// Misplaced is a directory with a member's files that etcd does not use.
type Misplaced struct {
	Dir string
	// HasWAL is set if it has a WAL besides the database.
	HasWAL bool
}

func (m Misplaced) paths() []string {
	paths := []string{shell.Path(filepath.Join(m.Dir, "snap"))}
	if m.HasWAL {
		paths = append(paths, shell.Path(filepath.Join(m.Dir, "wal")))
	}
	return paths
}

// findMisplaced searches the data directory and three levels below it. It omits the data that a replacement or a restore has set aside.
func findMisplaced(layout datadir.Layout) (found []Misplaced) {
	for _, dir := range slices.Concat([]string{layout.DataDir}, glob.In(layout.DataDir, "*"), glob.In(layout.DataDir, "*/*"),
		glob.In(layout.DataDir, "*/*/member")) {
		relative, _ := filepath.Rel(layout.DataDir, dir) // dir is below the data directory
		if relative == "member" || strings.HasPrefix(relative, oldDataPrefix) || strings.HasPrefix(relative, "etcd-drill/") {
			continue
		}
		if len(glob.In(dir, "snap/db")) > 0 {
			hasWAL := len(glob.In(dir, "wal/*.wal")) > 0 && filepath.Join(dir, "wal") != layout.WALDir
			found = append(found, Misplaced{Dir: dir, HasWAL: hasWAL})
		}
	}
	return found
}

// misplaced returns the files that the member on this host may be meant to run on. It is empty if the member has writes of its own, or if
// the user has given it up.
func (c cluster) misplaced() []Misplaced {
	h := c.Host
	local := c.members.local()
	hasEmptyFiles := h.isAtRest() && !h.Data.Holds.Writes
	runsEmpty := local.running && local.Revision == 1
	hasSeparateWAL := h.WALDir != "" && h.Data.HasWAL
	lacksOnlyDB := hasSeparateWAL && h.isAtRest() && !h.Data.Holds.Database
	if c.isDeclaredLost(local) || h.Data.JoinsAs != "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.Data.Misplaced), func(m Misplaced) bool {
		isRenamed := m.Dir != h.DataDir && filepath.Base(m.Dir) != "member" // somebody has set it aside
		completes := lacksOnlyDB
		if m.HasWAL {
			completes = hasEmptyFiles || runsEmpty
		}
		return isRenamed || !completes
	})
}

// putInPlace advises on such files. The next diagnosis examines them before etcd may start.
func (c cluster) putInPlace() (string, []Step) {
	h := c.Host
	all := c.misplaced()
	member := shell.Path(filepath.Join(h.DataDir, "member"))
	summary := fmt.Sprintf("etcd looks for its data in %s, but a member's files are in %s. They may need no restore.",
		member, series(all[0].paths()))
	if len(h.Commands.Stop) == 0 && h.Data.Locked {
		return summary, []Step{{Text: c.stopByHand()}, c.again()}
	}
	var steps []Step
	for _, m := range all {
		step := c.control("move", fmt.Sprintf("Move them into %s. Nothing is deleted.", member), slices.Concat(h.Commands.Stop, c.moveIn(m)))
		step.effect.target = m.Dir
		// A directory of its own may be a copy from long ago.
		if step.Alternative = m.Dir != h.DataDir || len(all) > 1; step.Alternative {
			step.Text = fmt.Sprintf("If the latest files of this member are in %s, move them into %s:", series(m.paths()), member)
		}
		if len(h.Commands.Stop) == 0 {
			step.Text = "First stop whatever restarts etcd. " + step.Text
		}
		steps = append(steps, step)
	}
	if local := c.members.local(); local.Local {
		steps = append(steps, Step{Text: "If these files are outdated, or not this member's:", Script: c.diagnoseHere(members{local}),
			Alternative: true})
	}
	// This member must not be passed on as lost.
	again := c.again()
	again.Script = c.diagnoseHere(nil)
	return summary, append(steps, again)
}

// moveIn returns the commands that set the directory named member aside, and put misplaced files in its place. They collect the files
// first, because they may be inside that directory. If they are interrupted, findMisplaced finds the collected files.
func (c cluster) moveIn(m Misplaced) []string {
	h := c.Host
	member := shell.Path(filepath.Join(h.DataDir, "member"))
	commands := []string{
		fmt.Sprintf("new=$(mktemp -d %sXXXXXX)", shell.Path(filepath.Join(h.DataDir, "moved-"))),
		`mkdir -m 700 "$new/member"`,
		fmt.Sprintf(`chown --reference=%s "$new/member"`, m.paths()[0]),
		fmt.Sprintf(`mv -t "$new/member" %s`, strings.Join(m.paths(), " ")),
	}
	if !m.HasWAL { // the separate WAL belongs to this database, and stays
		layout := *h
		layout.WALDir = ""
		c.Host = &layout
	}
	commands = slices.Concat(commands, c.moveAside(), []string{`mv -T "$new/member" ` + member, `rmdir "$new"`})
	if walDir := shell.Path(h.WALDir); m.HasWAL && h.WALDir != "" {
		commands = append(commands, "mkdir -p "+walDir, fmt.Sprintf("mv -t %s %s/wal/*.wal", walDir, member))
	}
	return commands
}

// misplacedNotes lists the files that etcd does not use, unless the summary does.
func (c cluster) misplacedNotes(condition Condition) (notes []string) {
	for _, m := range c.Host.Data.Misplaced {
		if condition != BadSettings || !slices.Contains(c.misplaced(), m) {
			notes = append(notes, fmt.Sprintf("etcd does not use the member's files in %s. They may have writes that the cluster lacks, and "+
				"`etcd-drill replay` can read them.", series(m.paths())))
		}
	}
	if h := c.Host; h.Data.UnusedWAL != NoUnusedWAL && (condition != BadSettings || !c.hasMisplacedWAL()) {
		notes = append(notes, fmt.Sprintf("etcd does not use the WAL in %s, because its --wal-dir is %s.",
			shell.Path(h.unusedWALDir()), shell.Path(h.WALDir)))
	}
	return notes
}
