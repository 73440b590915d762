package exitcause

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strings"
)

// maxCrashFrames is the number of stack frames that Crash returns. The function that identifies a crash can lie 15 frames below the top,
// under those of bbolt and etcd's backend (docs/etcd-bugs/removed-compacting.md).
const maxCrashFrames = 20

// Crash returns the first Go runtime error in the log of a process, followed by the functions on top of the failed goroutine's stack. It
// returns "" if there is none.
//
// A runtime error, such as a nil dereference or a concurrent map write, is a bug in the program, whichever fault provoked it. These are
// not runtime errors:
//   - A call to panic or to a logger's Fatal method, which is how etcd deliberately exits after an I/O error.
//   - A runtime error in a deferred function after such a panic. The runtime indents its message.
//   - A shortage of memory or threads, which is a limit of the machine.
//   - SIGBUS, which is how the kernel reports an I/O error on a memory-mapped file such as etcd's database.
func Crash(log io.Reader) (string, error) {
	var report []string // the error message, followed by the frames found so far
	for reader := bufio.NewReader(log); ; {
		line, err := reader.ReadString('\n')
		line = strings.TrimRight(line, "\r\n")
		switch {
		case len(report) == 0:
			if message := runtimeError(line); message != "" {
				report = []string{message}
			}
		case strings.HasPrefix(line, "[signal SIGBUS"):
			report = nil
		case len(report) > maxCrashFrames || len(report) > 1 && line == "": // an empty line ends the first goroutine's stack
			return strings.Join(report, "\n"), nil
		case isFrame(line):
			report = append(report, line[:strings.LastIndex(line, "(")])
		}
		if errors.Is(err, io.EOF) {
			return strings.Join(report, "\n"), nil
		}
		if err != nil {
			return "", err
		}
	}
}

// runtimeError returns the message of a line that reports a runtime error, and "" for any other line. A runtime error also counts if the
// program recovered from it and logged it as the reason for a fatal exit (server/storage/backend/backend.go, defrag; pkg/schedule).
func runtimeError(line string) string {
	if strings.HasPrefix(line, "panic: runtime error: ") || strings.HasPrefix(line, "panic: interface conversion: ") {
		return line
	}
	for _, message := range []string{"assignment to entry in nil map", "send on closed channel", "close of closed channel", "close of nil"} {
		if strings.HasPrefix(line, "panic: "+message) { // runtime errors that lack the usual prefix (runtime/error.go, plainError)
			return line
		}
	}
	if strings.HasPrefix(line, "fatal error: ") {
		if slices.ContainsFunc(shortages(), func(s shortage) bool { return s.matches(strings.ToLower(line)) }) {
			return ""
		}
		return line
	}
	if _, recovered, found := strings.Cut(line, `"runtime error: `); found && fatalMessage(line) != "" {
		recovered, _, _ = strings.Cut(recovered, `"`)
		return fatalMessage(line) + ": runtime error: " + recovered
	}
	return ""
}

// isFrame reports whether a line of a stack trace is a call of a function outside the runtime and the logger.
func isFrame(line string) bool {
	isCall := strings.HasSuffix(line, ")") && strings.Contains(line, "(") && !strings.HasPrefix(line, "\t")
	skipped := []string{"runtime.", "panic(", "go.uber.org/zap"}
	return isCall && !slices.ContainsFunc(skipped, func(prefix string) bool { return strings.HasPrefix(line, prefix) })
}
