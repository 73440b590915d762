// Package exitcause distinguishes failures of the test machine from failures of etcd or its data.
package exitcause

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strings"
)

// ExitError is the error for a process that exited unexpectedly.
type ExitError struct { //nolint:errname // it says what a process did
	Process string
	Code    int
	Last    string // the last lines that it printed
}

func (e *ExitError) Error() string {
	return fmt.Sprintf("%s ended with code %d; it printed last:\n%s", e.Process, e.Code, e.Last)
}

// killed is the exit code that shells and container engines report after SIGKILL.
const killed = 128 + 9

// Cause returns the reason if the machine terminated a process, and "" if the process failed on its own, for example with a panic. It
// takes the process's exit code and the last lines of its output.
func Cause(code int, last string) string {
	last = strings.ToLower(last)
	for _, s := range shortages() {
		if s.matches(last) {
			cause, _ := s.describe()
			return cause
		}
	}
	if code == killed {
		return "the process was killed from outside, probably because there was not enough memory"
	}
	if line := last[strings.LastIndex(last, "\n")+1:]; strings.HasPrefix(line, `{"`) && !json.Valid([]byte(line)) {
		return "its log ends in the middle of a line, as on a full disk"
	}
	return ""
}

// Silent reports whether a process exited without logging a reason, which etcd normally does. If the machine terminated another process
// at the same time, it probably terminated this one too, before the reason reached the log.
func Silent(last string) bool {
	last = strings.ToLower(last)
	return !strings.Contains(last, "panic") && !strings.Contains(last, "fatal")
}

// CauseOf returns the first Cause among the Ended errors in err. It returns "" if there is none, or if any process failed on its own.
func CauseOf(err error) string {
	first := ""
	for _, e := range endedIn(err) {
		cause := Cause(e.Code, e.Last)
		if cause == "" && Silent(e.Last) {
			continue
		}
		if cause == "" {
			return ""
		}
		first = cmp.Or(first, e.Process+": "+cause)
	}
	return first
}

func endedIn(err error) (all []*ExitError) {
	switch e := err.(type) { //nolint:errorlint // every error of the tree is looked at
	case *ExitError:
		return []*ExitError{e}
	case interface{ Unwrap() []error }:
		for _, one := range e.Unwrap() {
			all = append(all, endedIn(one)...)
		}
	case interface{ Unwrap() error }:
		return endedIn(e.Unwrap())
	}
	return all
}

// overloadedAt is the load average per core above which timings say little about etcd. A five-member drill alone stays below it.
const overloadedAt = 4

// Overloaded describes the machine's load if it is too high for meaningful timings. It returns "" otherwise, or if the load is unknown.
func Overloaded() string {
	text, err := os.ReadFile("/proc/loadavg") // of Linux only
	if err != nil {
		return ""
	}
	return overloaded(string(text), runtime.NumCPU())
}

func overloaded(loadavg string, cores int) string {
	var lastMinute float64
	if _, err := fmt.Sscan(loadavg, &lastMinute); err != nil || lastMinute < overloadedAt*float64(cores) {
		return ""
	}
	return fmt.Sprintf("this machine was overloaded: %.0f processes at a time for %d cores", lastMinute, cores)
}
