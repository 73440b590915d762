package userscript

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// ErrForRealHosts means that a runbook or a backup command is evidently meant for real hosts, and could damage this machine.
var ErrForRealHosts = errors.New("seems to be written for real hosts")

const (
	// allowMarker is the text of the comment that exempts a script from RefuseHostScripts.
	allowMarker = "etcd-drill: allow-host-commands"
	// maxScripts limits the number of files that are read for one command.
	maxScripts = 100
)

// RefuseHostScripts returns an error wrapping ErrForRealHosts if one of the commands must not run on this machine. Each is a resolved
// command line, or nil.
func RefuseHostScripts(ctx context.Context, runbook, backupCommand, restoreCommand []string) error {
	if len(runbook)+len(backupCommand)+len(restoreCommand) == 0 {
		return nil
	}
	members := node.FindInstalled(ctx, "/")
	return cmp.Or(
		refuseHostScript("--runbook", runbook, members),
		refuseHostScript("--backup-command", backupCommand, members),
		refuseHostScript("--restore-command", restoreCommand, members),
	)
}

// OwnMemberWarning returns a warning if this machine has an etcd member of its own, and "" otherwise. subject is what is about to run.
func OwnMemberWarning(ctx context.Context, subject string) string {
	members := node.FindInstalled(ctx, "/")
	if len(members) == 0 {
		return ""
	}
	return "Warning: this machine has " + describeOwn(members) + ". " + subject + " run on this machine with your permissions, " +
		"and can stop that etcd or delete its data."
}

// refuseHostScript reads the command line, the text files in it, and the scripts that those files refer to. members are this machine's
// own. It refuses the command in two cases:
//
//   - They mention a tool, a path or the port of a real host, and none of the files uses a DRILL_ variable.
//   - They mention the unit, the manifest or the data directory of one of the members.
//
// Comments and commands that only fetch a backup do not count. The error never quotes a script, which may contain secrets.
func refuseHostScript(flag string, argv []string, members []node.Installed) error {
	files, words := splitCommandLine(argv)
	own := newOwnMembers(members)
	var scans []*scan
	direct := len(files)
	for i := 0; i < len(files) && i < maxScripts; i++ { // the loop adds files
		s := scanFile(files[i], own)
		switch {
		case s.allowed && i < direct:
			return nil
		case s.allowed:
			s = &scan{adapted: s.adapted}
		}
		scans = append(scans, s)
		for _, path := range s.scripts {
			if !slices.Contains(files, path) {
				files = append(files, path)
			}
		}
	}
	adapted := slices.ContainsFunc(scans, func(s *scan) bool { return s.adapted })
	commandLine := &scan{own: own}
	commandLine.addLine(strings.Join(words, " "), 0)
	var host, member mention
	for _, s := range append(scans, commandLine) {
		host = cmp.Or(host, s.host)
		member = cmp.Or(member, s.memberMention())
	}
	switch {
	case !adapted && host != mention{}:
		reason := "and no DRILL_* variable is used"
		if len(members) > 0 {
			reason += ". This machine has " + describeOwn(members)
		}
		return refusal(flag, host, reason)
	case member != mention{}:
		return refusal(flag, member, "which belongs to this machine's own etcd member: "+member.member.String())
	}
	return nil
}

// describeOwn lists this machine's members, as the object of a sentence.
func describeOwn(members []node.Installed) string {
	var descriptions []string
	for _, m := range members {
		descriptions = append(descriptions, m.String())
	}
	if len(members) == 1 {
		return "its own etcd member: " + descriptions[0]
	}
	return "its own etcd members: " + strings.Join(descriptions, "; ")
}

func refusal(flag string, m mention, reason string) error {
	where := fmt.Sprintf("line %d of %s", m.line, shell.Path(m.file))
	override := "add this comment to it"
	if m.file == "" {
		where = "the command line"
		override = "put it in a script that has this comment"
	}
	refused := fmt.Errorf("%s: the command %w, so it was not run: %s mentions %s, %s.\n"+
		"It would run on this machine with your permissions, not in a sandbox", flag, ErrForRealHosts, where, shell.Escape(m.word), reason)
	return problem.Next(refused, "You have two options:\n"+
		"  - Replace every command for real hosts with one that uses the test cluster's DRILL_* variables (docs/runbook.md).\n"+
		"  - Run it unchanged on a disposable cluster, under `etcd-drill observe --require-restore` (docs/unchanged-runbook.md).\n"+
		"If it is safe to run on this machine, %s:\n"+
		"  # %s", override, allowMarker)
}

// splitCommandLine returns the files that a command line refers to, and its words. Only the last element of the executable's path is
// returned, because its directory says nothing about what it does.
func splitCommandLine(argv []string) (files, words []string) {
	for i, word := range argv {
		paths := []string{word, word[strings.LastIndexAny(word, "=@")+1:]} // as in --file=restore.sh
		if path, err := exec.LookPath(word); err == nil {                  // as in sudo restore.sh
			paths = append(paths, path)
		}
		if j := slices.IndexFunc(paths, isRegularFile); j >= 0 {
			path, _ := filepath.Abs(paths[j]) // without a working directory, the file would not have been found
			files = append(files, path)
			if i == 0 || isScript(path) {
				word = filepath.Base(word)
			}
		}
		words = append(words, word)
	}
	return files, words
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// isScript reports whether a file has a script's extension, or is executable and starts with #!.
func isScript(path string) bool {
	info, err := os.Stat(path)
	switch {
	case err != nil || !info.Mode().IsRegular():
		return false
	case hasScriptExtension(path):
		return true
	case info.Mode()&0o111 == 0:
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close() //nolint:errcheck // read-only
	var start [2]byte
	_, err = file.Read(start[:])
	return err == nil && string(start[:]) == "#!"
}

func hasScriptExtension(path string) bool {
	return slices.Contains([]string{".sh", ".bash", ".py"}, filepath.Ext(path))
}
