package exitcause

import (
	"encoding/json"
	"slices"
	"strings"
)

// StartNotice is what etcd logs on every start, once it has accepted its configuration (server/embed/etcd.go, print).
const StartNotice = "starting an etcd server"

// StartError returns the first error that etcd has logged in its last start, reduced to its level, message and error. It returns "" if
// there is none, or if etcd has become ready. etcd shuts down after such an error, so the end of the log can show only consequences.
func StartError(log string) string {
	_, message := startError(strings.Split(log, "\n"))
	return message
}

// startError implements StartError, and also returns the index of the line.
func startError(lines []string) (index int, message string) {
	for i, line := range slices.Backward(lines) {
		var entry struct{ Level, Msg, Error string }
		if json.Unmarshal([]byte(line), &entry) != nil {
			continue
		}
		switch {
		case entry.Msg == StartNotice:
			return index, message
		case entry.Msg == "ready to serve client requests":
			return 0, ""
		case entry.Level == "error":
			index = i
			message = strings.TrimSuffix("error: "+entry.Msg+": "+entry.Error, ": ")
		}
	}
	return index, message
}

// RejectedFlag returns the error with which a member has refused its flags at its last start, or "". The usage text follows that line.
func RejectedFlag(log string) (message string) {
	for line := range strings.Lines(log) {
		if flagError.MatchString(line) {
			message = strings.TrimSpace(line)
		} else if strings.HasPrefix(line, "{") { // a later start has reached etcd's logger
			message = ""
		}
	}
	return message
}
