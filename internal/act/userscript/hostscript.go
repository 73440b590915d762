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
)

// ErrForRealHosts means that a runbook or a backup command is evidently meant for real hosts, and could damage this machine.
var ErrForRealHosts = errors.New("seems to be written for real hosts")

// ErrOnMemberHost means that a runbook or a restore command would have permission to change a member of this machine.
var ErrOnMemberHost = errors.New("could change a real member's data")

const (
	// allowMarker is the text of the comment that confirms a script; see refuseHostScript.
	allowMarker = "etcd-drill: allow-host-commands"
	// maxScripts limits the number of files that are read for one command.
	maxScripts = 100
	// backupFlag specifies the only script that has no reason to stop a member or to replace its data.
	backupFlag = "--backup-command"
)

// RefuseHostScripts returns an error wrapping ErrForRealHosts or ErrOnMemberHost if one of the commands must not run on this machine. Each
// is a resolved command line, or nil.
func RefuseHostScripts(ctx context.Context, runbook, backupCommand, restoreCommand []string) error {
	if len(runbook)+len(backupCommand)+len(restoreCommand) == 0 {
		return nil
	}
	members := node.FindInstalled(ctx, "/")
	return cmp.Or(
		refuseHostScript("--runbook", runbook, members),
		refuseHostScript(backupFlag, backupCommand, members),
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
// own. It always refuses a command that mentions the unit, the manifest or the data directory of one of them. Unless a comment confirms
// the script, it also refuses:
//
//   - A command that mentions a tool, a path or the port of a real host, if none of the files uses a DRILL_ variable.
//   - A runbook or a restore command that uses a tool for real hosts, or that can write to the data of one of the members.
//
// Comments and commands that only fetch a backup do not count. The error never quotes a script, which may contain secrets.
func refuseHostScript(flag string, argv []string, members []node.Installed) error {
	found := scanCommand(argv, newOwnMembers(members))
	restores := flag != backupFlag
	exposed := slices.IndexFunc(members, func(m node.Installed) bool { return found.sudo || m.IsWritable() })
	switch {
	case len(argv) == 0:
	case found.member != mention{}:
		return refusal(flag, ErrForRealHosts, found.member.String()+", which belongs to this machine's own etcd member: "+
			found.member.member.String(), adaptOrObserve)
	case found.allowed:
	case !found.adapted && found.host != mention{}:
		return refusal(flag, ErrForRealHosts, found.host.String()+", and no DRILL_* variable is used", adaptOrObserve+confirm)
	case restores && found.tool != mention{}:
		return refusal(flag, ErrForRealHosts, found.tool.String()+", which can reach a real member", adaptOrObserve+confirm)
	case restores && exposed >= 0:
		return refusal(flag, ErrOnMemberHost, "this machine has "+describeOwn(members[exposed:exposed+1]),
			"Run the test on a different machine, or as a user who cannot write to that data."+confirm)
	}
	return nil
}

// scanCommand returns the first mention of each kind in a command's files and in its command line. A comment in one of the command
// line's files confirms the whole command, and one in a different script confirms only that script.
func scanCommand(argv []string, own ownMembers) (all scan) {
	files, words := splitCommandLine(argv)
	direct := len(files)
	merge := func(s *scan) {
		all.member = cmp.Or(all.member, s.memberMention())
		all.adapted = all.adapted || s.adapted
		if !s.allowed {
			all.host = cmp.Or(all.host, s.host)
			all.tool = cmp.Or(all.tool, s.tool)
			all.sudo = all.sudo || s.sudo
		}
	}
	for i := 0; i < len(files) && i < maxScripts; i++ { // the loop adds files
		s := scanFile(files[i], own)
		merge(s)
		all.allowed = all.allowed || s.allowed && i < direct
		for _, path := range s.scripts {
			if !slices.Contains(files, path) {
				files = append(files, path)
			}
		}
	}
	commandLine := &scan{own: own}
	commandLine.addLine(strings.Join(words, " "), 0)
	commandLine.adapted = false
	if len(argv) > 0 && isScript(argv[0]) { // its arguments are not commands
		commandLine.tool = mention{}
	}
	merge(commandLine)
	return all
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

// The remedies of a refusal.
const (
	adaptOrObserve = "Do one of these:\n" +
		"  - Replace every command for real hosts with one that uses the test cluster's DRILL_* variables (docs/scripts.md).\n" +
		"  - Run it unchanged on a disposable cluster, under `etcd-drill observe --require-restore` (docs/unchanged-runbook.md)."
	confirm = "\nIf it is safe to run on this machine, add this comment to the script, or to a script that calls the command:\n" +
		"  # " + allowMarker
)

func refusal(flag string, kind error, reason, remedy string) error {
	refused := fmt.Errorf("%s: the command %w, so it was not run: %s.\n"+
		"It would run on this machine with your permissions, not in a sandbox", flag, kind, reason)
	return problem.Next(refused, "%s", remedy)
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
