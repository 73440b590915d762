package recovery

import (
	"errors"
	"fmt"
	"strings"
)

// ErrWorkerDied means that a worker process exited without sending a response.
var ErrWorkerDied = errors.New("the worker process exited unexpectedly")

// DeathKind classifies how a worker process died.
type DeathKind string

// The kinds of worker death. DeathPanic, DeathFault and DeathStack are caused by the file that the worker read. The others prove
// nothing about the file.
const (
	DeathPanic    DeathKind = "panic"
	DeathFault    DeathKind = "memory-fault"   // SIGBUS or SIGSEGV: a mapped page is beyond the end of the file
	DeathStack    DeathKind = "stack-overflow" // the page tree contains a cycle
	DeathExit     DeathKind = "exit"           // for example, after etcd logged a fatal error
	DeathKilled   DeathKind = "killed"         // killed by a signal; the kernel sends SIGKILL when memory runs out
	DeathNoMemory DeathKind = "out-of-memory"  // a memory allocation failed
	DeathHang     DeathKind = "hang"           // the worker timed out and was killed
)

// WorkerError describes how a worker process died.
type WorkerError struct {
	Verb string // the worker's task, such as "check backup.db"
	Kind DeathKind
	How  string // the exit status, such as "exit status 2"
	// Last contains the last lines of the worker's output. If the Go runtime printed a reason for the crash, that line comes first.
	Last []string
	// Cause is the reason why a hung worker was killed. It wraps context.DeadlineExceeded if the caller's deadline expired.
	Cause error
}

// Error returns the task, the kind of death, the exit status and the last output. If the file caused the crash, only the first line of Last
// is included.
func (e *WorkerError) Error() string {
	text := fmt.Sprintf("%s: %v (%s, %s)", e.Verb, ErrWorkerDied, e.Kind, e.How)
	lines := e.Last
	if e.BlamesFile() && len(lines) > 1 {
		lines = lines[:1]
	}
	if len(lines) > 0 {
		text += ". Last output: " + strings.Join(lines, " | ")
	}
	return text
}

// Unwrap returns ErrWorkerDied and the cause, if there is one.
func (e *WorkerError) Unwrap() []error {
	if e.Cause == nil {
		return []error{ErrWorkerDied}
	}
	return []error{ErrWorkerDied, e.Cause}
}

// BlamesFile reports whether the death was caused by the file that the worker read.
func (e *WorkerError) BlamesFile() bool {
	return e.Kind == DeathPanic || e.Kind == DeathFault || e.Kind == DeathStack
}
