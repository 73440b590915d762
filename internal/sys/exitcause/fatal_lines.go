package exitcause

import (
	"bufio"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
)

// shownLines is how many lines of a log are shown.
const shownLines = 2

// FatalLines returns the last lines of a log that say why an etcd has ended, each with the name of the log. etcd logs them with the level
// fatal or panic, and Go prints a panic. Without such lines they are the last errors of etcdctl and etcdutl.
func FatalLines(log string) (found []string) {
	file, err := os.Open(log)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // only read
	var failed []string
	for lines := bufio.NewReader(file); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		if text := lastWords(line); text != "" {
			found = append(found, filepath.Base(log)+": "+text)
		} else if strings.HasPrefix(line, "Error: ") {
			failed = append(failed, filepath.Base(log)+": "+strings.TrimSpace(line))
		}
	}
	if len(found) == 0 {
		found = failed
	}
	return found[max(len(found)-shownLines, 0):]
}

// lastWords returns what the line says about the end of an etcd; empty for other lines.
func lastWords(line string) string {
	if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
		return strings.TrimSpace(line)
	}
	var entry struct{ Level, Msg, Error string }
	if json.Unmarshal([]byte(line), &entry) != nil || entry.Level != "fatal" && entry.Level != "panic" {
		return ""
	}
	return strings.TrimSuffix(entry.Level+": "+entry.Msg+": "+entry.Error, ": ")
}
