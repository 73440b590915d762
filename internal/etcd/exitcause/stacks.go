package exitcause

import (
	"encoding/json"
	"slices"
	"strings"
)

// Stack is a panic or a fatal error in a log.
type Stack struct {
	// Message is the line that reports the error. A JSON entry is reduced to its level, message and error.
	Message string
	// Frames are the functions on the failed goroutine's stack, innermost first, without runtime and logger functions.
	Frames []string
	// Text is the complete trace of that goroutine.
	Text string
	// Line is the index of the line at which the error starts.
	Line int
	// IsRuntimeError is set for the errors that Crash reports.
	IsRuntimeError bool
}

// Stacks returns the errors in a log that have a stack trace, in order.
func Stacks(lines []string) (stacks []Stack) {
	for i, line := range lines {
		message := fatalMessage(line)
		if message == "" {
			continue
		}
		// With ETCD_VERIFY, etcd also verifies the files that a failed start has left incomplete (server/embed/etcd.go, Close).
		if strings.HasPrefix(message, "fatal: Verification failed") {
			if at, cause := startError(lines[:i]); cause != "" && !strings.HasPrefix(cause, "error: verification of persisted state") {
				i = at
				line = lines[at]
				message = cause
			}
		}
		s := loggedStack(line, message)
		if !strings.HasPrefix(line, "{") {
			s = printedStack(lines[i:])
		}
		s.Message = message
		s.Line = i
		s.IsRuntimeError = runtimeError(line) != "" && !strings.Contains(s.Text, "[signal SIGBUS")
		if len(s.Frames) > 0 {
			stacks = append(stacks, s)
		}
	}
	return stacks
}

// printedStack reads the trace that the Go runtime prints after the first line.
func printedStack(lines []string) (s Stack) {
	end := slices.IndexFunc(lines[1:], func(line string) bool {
		if isFrame(line) {
			s.Frames = append(s.Frames, line[:strings.LastIndex(line, "(")])
		}
		return strings.HasPrefix(line, "{") || line == "" && len(s.Frames) > 0
	})
	if end >= 0 {
		lines = lines[:end+1]
	}
	s.Text = strings.Join(lines, "\n")
	return s
}

// loggedStack reads the trace that etcd's logger adds to a JSON entry. Its calls have no arguments.
func loggedStack(line, message string) (s Stack) {
	var entry struct{ Stacktrace string }
	if json.Unmarshal([]byte(line), &entry) != nil {
		return s
	}
	for call := range strings.SplitSeq(entry.Stacktrace, "\n") {
		if call != "" && isFrame(call+"()") {
			s.Frames = append(s.Frames, call)
		}
	}
	s.Text = message + "\n" + entry.Stacktrace
	return s
}
