package recovery

import (
	"errors"
	"fmt"
	"strings"
)

// ErrWorkerDied means that a worker ended without an answer.
var ErrWorkerDied = errors.New("worker died")

// DeathKind names how a worker died.
type DeathKind string

// The ways to die. The first three are caused by the file that was read; the others prove nothing about it.
const (
	DeathPanic    DeathKind = "panic"
	DeathFault    DeathKind = "memory-fault"   // SIGBUS or SIGSEGV: the file ends before a page that is mapped
	DeathStack    DeathKind = "stack-overflow" // the tree of pages has a loop
	DeathExit     DeathKind = "exit"           // for example after a Fatal of etcd's logger
	DeathKilled   DeathKind = "killed"         // by a signal; the kernel sends SIGKILL when memory runs out
	DeathNoMemory DeathKind = "out-of-memory"  // the kernel refused memory
	DeathHang     DeathKind = "hang"           // there was no answer in time, so the worker was killed
)

// WorkerError tells how a worker died.
type WorkerError struct {
	Verb string // the task
	Kind DeathKind
	How  string // how the process ended, for example "exit code 2"
	// Last holds the last lines that it printed; a line in which Go's runtime gives the reason comes first.
	Last []string
	// Cause is what ended the wait for a worker that hung: context.DeadlineExceeded, if that was the caller's.
	Cause error
}

// Error names the kind of death, how the process ended, and the reason that Go's runtime gave, or else all last lines.
func (e *WorkerError) Error() string {
	text := fmt.Sprintf("%s: %v: %s (%s)", e.Verb, ErrWorkerDied, e.Kind, e.How)
	lines := e.Last
	if e.BlamesFile() && len(lines) > 1 {
		lines = lines[:1]
	}
	if len(lines) > 0 {
		text += "; it printed last: " + strings.Join(lines, " | ")
	}
	return text
}

// Unwrap returns ErrWorkerDied and the cause.
func (e *WorkerError) Unwrap() []error { return []error{ErrWorkerDied, e.Cause} }

// BlamesFile reports whether the death was caused by the file that the worker read.
func (e *WorkerError) BlamesFile() bool {
	return e.Kind == DeathPanic || e.Kind == DeathFault || e.Kind == DeathStack
}
