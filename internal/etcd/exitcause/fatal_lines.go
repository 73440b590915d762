package exitcause

import (
	"bufio"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// maxFatalLines limits the result of FatalLines.
const maxFatalLines = 2

// FatalLines returns the last lines in a log file that explain why etcd exited, each prefixed with the file's name. These are log entries
// at level fatal or panic, and crash messages from the Go runtime. If there are none, it returns the last errors from etcdctl and etcdutl,
// and the lines with which etcd rejects a flag.
func FatalLines(path string) (fatal []string) {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // read-only
	var toolErrors []string
	for lines := bufio.NewReader(file); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		if text := fatalMessage(line); text != "" {
			fatal = append(fatal, filepath.Base(path)+": "+text)
		} else if strings.HasPrefix(line, "Error: ") || flagError.MatchString(line) {
			toolErrors = append(toolErrors, filepath.Base(path)+": "+strings.TrimSpace(line))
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

// LastCommandError returns the last line of a script's log, prefixed with the file's name, if that line is a common error of a shell or a
// file command. Otherwise it returns nil.
func LastCommandError(path string) []string {
	log, _ := os.ReadFile(path) // an unreadable log shows no error
	text := strings.TrimSpace(string(log))
	if last := text[strings.LastIndexByte(text, '\n')+1:]; commandError.MatchString(last) {
		return []string{filepath.Base(path) + ": " + last}
	}
	return nil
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
