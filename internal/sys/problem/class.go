package problem

import "strings"

// classError is a reason with the sentinel error by which callers recognize it.
type classError struct{ class, reason error }

func (e *classError) Error() string   { return e.class.Error() + ": " + e.reason.Error() }
func (e *classError) Unwrap() []error { return []error{e.class, e.reason} }

// Classify returns an error that wraps a sentinel error and a reason, and reads "class: reason". Reason separates them again.
func Classify(class, reason error) error { return &classError{class: class, reason: reason} }

// Reason returns the text that err would have if Classify had not added the class to it or to any of its causes. It is for messages that
// already imply the class.
func Reason(err, class error) string {
	var causes []error
	switch err := err.(type) { //nolint:errorlint // this walks the whole tree
	case *classError:
		if err.class == class { //nolint:errorlint // a class is never wrapped
			return Reason(err.reason, class)
		}
		causes = err.Unwrap()
	case interface{ Unwrap() error }:
		causes = []error{err.Unwrap()}
	case interface{ Unwrap() []error }:
		causes = err.Unwrap()
	}
	var reason strings.Builder
	rest := err.Error()
	for _, cause := range causes {
		if cause == nil {
			continue
		}
		if before, after, isIncluded := strings.Cut(rest, cause.Error()); isIncluded {
			reason.WriteString(before + Reason(cause, class))
			rest = after
		}
	}
	return reason.String() + rest
}
