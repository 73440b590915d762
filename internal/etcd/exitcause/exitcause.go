// Package exitcause distinguishes failures of the test machine from failures of etcd or its data.
package exitcause

import (
	"cmp"
	"encoding/json"
	"fmt"
	"runtime"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// ExitError is the error for a process that exited unexpectedly.
type ExitError struct {
	Process string
	Code    int
	Output  string // the last lines of its output
}

func (e *ExitError) Error() string {
	return fmt.Sprintf("%s exited with code %d; last output:\n%s", e.Process, e.Code, e.Output)
}

// Parts marks the output, and has the remedy for a rejected flag.
func (e *ExitError) Parts() problem.Parts {
	parts := problem.Parts{Problem: fmt.Sprintf("%s exited with code %d", e.Process, e.Code), Output: e.Output}
	if flagError.MatchString(e.Output) {
		parts.Next = "Correct the flag, or use a build of etcd that has it"
	}
	return parts
}

// killedCode is the exit code that shells and container engines report after SIGKILL.
const killedCode = 128 + 9

// terminatedCode is the exit code after SIGTERM.
const terminatedCode = 128 + 15

// SignalNotice is what etcd logs when it receives SIGTERM or SIGINT. As PID 1, it then exits with code 0, as it does when it stops itself
// (pkg/osutil/interrupt_unix.go, HandleInterrupts).
const SignalNotice = "received signal; shutting down"

// Cause returns the reason if the machine terminated a process, and none if the process failed on its own, for example with a panic. It
// takes the process's exit code and the last lines of its output.
func Cause(code int, output string) External {
	output = strings.ToLower(output)
	for _, s := range shortages() {
		if s.matches(output) {
			cause, _ := s.describe()
			return cause
		}
	}
	if code == killedCode {
		return External{Text: "the process was killed externally, probably because there was not enough memory"}
	}
	if code == terminatedCode || (code == 0 && strings.Contains(output, SignalNotice)) {
		return External{Text: "the process was shut down by a signal from another process"}
	}
	if line := output[strings.LastIndex(output, "\n")+1:]; strings.HasPrefix(line, `{"`) && !json.Valid([]byte(line)) {
		return External{Text: "the log ends in the middle of a line, which suggests a full disk"}
	}
	return External{}
}

// Silent reports whether output contains neither a panic nor a fatal error. etcd normally logs one of them before it exits on its own.
func Silent(output string) bool {
	output = strings.ToLower(output)
	return !strings.Contains(output, "panic") && !strings.Contains(output, "fatal")
}

// CauseOf returns the first Cause among the ExitErrors in err's tree. It finds none if there is none, or if any process logged a failure
// of its own.
func CauseOf(err error) (first External) {
	for _, e := range exitErrors(err) {
		cause := Cause(e.Code, e.Output)
		if !cause.Found() && Silent(e.Output) {
			continue // if the machine terminated another process, it probably terminated this one too, before it could log a reason
		}
		if !cause.Found() {
			return External{}
		}
		cause.Text = e.Process + ": " + cause.Text
		first = cmp.Or(first, cause)
	}
	return first
}

// exitErrors returns all ExitErrors in err's tree.
func exitErrors(err error) (exits []*ExitError) {
	switch e := err.(type) { //nolint:errorlint // errors.As would find only the first
	case *ExitError:
		return []*ExitError{e}
	case interface{ Unwrap() []error }:
		for _, wrapped := range e.Unwrap() {
			exits = append(exits, exitErrors(wrapped)...)
		}
	case interface{ Unwrap() error }:
		return exitErrors(e.Unwrap())
	}
	return exits
}

// maxLoadPerCore is the load average per core at which timings become unreliable. A five-member drill alone stays below it.
const maxLoadPerCore = 4

// Overloaded describes the machine's load if it is too high for meaningful timings. It returns "" otherwise, or if the load is unknown.
func Overloaded() string {
	text, err := bounded.ReadFile("/proc/loadavg", bounded.Text) // exists only on Linux
	if err != nil {
		return ""
	}
	return describeOverload(string(text), runtime.NumCPU())
}

// describeOverload implements Overloaded, given the content of /proc/loadavg.
func describeOverload(loadavg string, cores int) string {
	var lastMinute float64
	if _, err := fmt.Sscan(loadavg, &lastMinute); err != nil || lastMinute < maxLoadPerCore*float64(cores) {
		return ""
	}
	return fmt.Sprintf("this machine was overloaded (load average %.0f, CPU count %d)", lastMinute, cores)
}
