package exitcause

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// maxFatalLines limits the result of FatalMessages.
const maxFatalLines = 2

// FatalLines returns the FatalMessages of a log file, each prefixed with the file's name.
func FatalLines(path string) (lines []string) {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // read-only
	for _, message := range FatalMessages(file) {
		lines = append(lines, filepath.Base(path)+": "+message)
	}
	return lines
}

// FatalMessages returns the last lines in a log that explain why etcd exited. These are log entries at level fatal or panic, and crash
// messages from the Go runtime. If there are none, it returns the last errors from etcdctl and etcdutl, and the lines with which etcd
// rejects a flag.
func FatalMessages(log io.Reader) (fatal []string) {
	var toolErrors []string
	var err error
	for lines := bufio.NewReader(log); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		if text := fatalMessage(line); text != "" {
			fatal = append(fatal, text)
		} else if strings.HasPrefix(line, "Error: ") || flagError.MatchString(line) {
			toolErrors = append(toolErrors, strings.TrimSpace(line))
		}
	}
	if len(fatal) == 0 {
		fatal = toolErrors
	}
	return fatal[max(len(fatal)-maxFatalLines, 0):]
}

// commandError matches the errors of a shell and of the common file commands. Any other output of a script may contain secrets.
var commandError = regexp.MustCompile(`^[^\s:]+: .*(: (command )?not found|: unbound variable|: parameter not set|` +
	`: No such file or directory|: Permission denied|: File exists|: Directory not empty)$`)

// unsetVariable matches a shell's error about a variable that is not set, from `set -u` or from ${NAME:?MESSAGE}.
var unsetVariable = regexp.MustCompile(`^[^:]+:.* \S+: (unbound variable|parameter (null or )?not set( or null)?)$|` +
	`^[^:]+: (line )?\d+: [A-Z_]\w*[A-Z_]\w*: `)

// ShellError returns the line of a script's output with the error of a shell or a file command that explains a failure, or "". An unset
// variable counts wherever it is reported: it ends a shell or a subshell, after which a trap or the caller may go on. Other errors may have
// been expected, so they count only in the last line of a script that has failed.
func ShellError(output string, hasFailed bool) string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	if i := slices.IndexFunc(lines, unsetVariable.MatchString); i >= 0 {
		return lines[i]
	}
	if last := lines[len(lines)-1]; hasFailed && commandError.MatchString(last) {
		return last
	}
	return ""
}

// fatalMessage returns the message of a line that reports a fatal error or a panic, and "" for any other line.
func fatalMessage(line string) string {
	if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
		return strings.TrimSpace(line)
	}
	var entry struct{ Level, Msg, Error string }
	if json.Unmarshal([]byte(line), &entry) != nil {
		return ""
	}
	if entry.Level != "fatal" && entry.Level != "panic" {
		return ""
	}
	return strings.TrimSuffix(entry.Level+": "+entry.Msg+": "+entry.Error, ": ")
}
