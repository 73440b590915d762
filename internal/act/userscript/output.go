package userscript

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// MovedToEtcdutl is the advice for a script whose output satisfies CallsMovedCommand.
const MovedToEtcdutl = verify.MovedToEtcdutl

// snapshotHelp matches the help that `etcdctl snapshot` prints for an unknown subcommand, if its only subcommand is save. Without flags,
// etcdctl then exits with code 0.
var snapshotHelp = regexp.MustCompile(`(?m)^(?:Manages etcd node snapshots\n\n)?(?:Usage:\n +etcdctl snapshot \[|NAME:\n\s+snapshot - )` +
	`(?:.*\n){1,40}?(?:Available Commands|COMMANDS):\n\s+(?:snapshot )?save\s+Stores .*\n\n` +
	`(?:(?:[A-Za-z ]*(?:Flags|OPTIONS):|[ \t]+-.*|Use "etcdctl .*|)\n)*`)

// CallsMovedCommand reports whether a script's output shows that it ran an etcdctl snapshot command that only etcdutl still has.
func CallsMovedCommand(output []byte) bool { return snapshotHelp.Match(output) }

// nonFatalLogLine matches the log lines of etcd and etcdutl below the fatal level, which do not explain why the process exited.
var nonFatalLogLine = regexp.MustCompile(`^(?:{"level":"|\d\S+\t)(?:debug|info|warn|error)["\t]`)

// LastLines returns the last n lines of a script's output that can explain a failure. MovedToEtcdutl replaces etcdctl's help.
func LastLines(output []byte, n int) []string {
	text := snapshotHelp.ReplaceAllLiteralString(string(output), "["+MovedToEtcdutl+"]\n")
	lines := slices.DeleteFunc(strings.Split(strings.TrimRight(text, "\n"), "\n"), nonFatalLogLine.MatchString)
	start := max(len(lines)-n, 0)
	// etcdctl prints its usage after an error, which can push the error out of the last lines.
	for _, line := range slices.Backward(lines[:start]) {
		if strings.HasPrefix(line, "Error: ") {
			return append([]string{line}, lines[start:]...)
		}
	}
	return lines[start:]
}
