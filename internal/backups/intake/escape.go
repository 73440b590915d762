package intake

import (
	"errors"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// DisplayName returns a file name for a message or a table. A name with a newline, a terminal escape or another unprintable character is
// quoted as for a shell, and any other name is returned unchanged.
func DisplayName(name string) string {
	if recovery.IsPrintable(name) {
		return name
	}
	return recovery.QuotePath(name)
}

// escapedError is an error whose message is escaped.
type escapedError struct{ err error }

// Error implements error.
func (e escapedError) Error() string { return shell.Escape(e.err.Error()) }

// Parts returns the escaped parts. The remedies quote any names themselves, and keep their lines.
func (e escapedError) Parts() problem.Parts {
	parts := problem.Of(problem.Rewrite(e.err, shell.Escape))
	parts.Next = problem.Of(e.err).Next
	return parts
}

// Unwrap returns the original error.
func (e escapedError) Unwrap() error { return e.err }

// escapeError makes an error safe to print. Callers also print the fields of a *recovery.SourceError, so those are escaped in place.
func escapeError(err error) error {
	if err == nil || recovery.IsPrintable(err.Error()) {
		return err
	}
	if sourceErr, ok := errors.AsType[*recovery.SourceError](err); ok {
		sourceErr.Path = DisplayName(sourceErr.Path)
		sourceErr.Why = shell.Escape(sourceErr.Why)
		sourceErr.Remedy = shell.Escape(sourceErr.Remedy)
		if sourceErr.Cause != nil {
			sourceErr.Cause = escapedError{err: sourceErr.Cause}
		}
	}
	return escapedError{err: err}
}
