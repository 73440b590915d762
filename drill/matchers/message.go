package matchers

import (
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// message is a failure: what was expected, the evidence, the next step and the path of the report.
type message struct {
	problem  string
	evidence []string
	next     string
	folder   string // the run directory, if it is known
}

func (m message) String() string {
	lines := []string{shell.Escape(m.problem)}
	for _, line := range m.evidence {
		lines = append(lines, "  "+shell.Escape(line))
	}
	if m.next != "" {
		lines = append(lines, "Next: "+shell.Escape(m.next))
	}
	if m.folder != "" {
		lines = append(lines, "Report: "+shell.Escape(filepath.Join(m.folder, "report.html")))
	}
	return strings.Join(lines, "\n")
}

// asError returns the result of a matcher that has no evidence. Unlike a mismatch, an error also fails a negated assertion.
func (m message) asError() error { return errors.New(m.String()) }

// wrongType returns the error for a value that a matcher cannot match. It omits the value, which may be large or have credentials.
func wrongType(matcher, expected string, actual any) error {
	return fmt.Errorf("%s expects %s, but got a value of type %T", matcher, expected, actual)
}

// refusePolling returns the error of a matcher that would repeat a stored result while Gomega polls it.
func refusePolling(matcher, next string) error {
	refusal := message{problem: matcher + " cannot be polled, because it would only repeat a stored result.", next: next}
	return gomega.StopTrying(refusal.String())
}

// isPolled reports whether Eventually or Consistently is calling, directly or through a function or a matcher of the test.
func isPolled() bool {
	const maxDepth = 200
	callers := make([]uintptr, maxDepth)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for {
		frame, more := frames.Next()
		if strings.HasPrefix(frame.Function, "github.com/onsi/gomega/internal.(*AsyncAssertion).") {
			return true
		}
		if !more {
			return false
		}
	}
}
