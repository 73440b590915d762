package worker

import (
	"errors"
	"fmt"
	"runtime/debug"
)

var errPanicked = errors.New("panic")

// catchPanic calls fn and converts a panic into an error that wraps errPanicked. Corrupt files cause panics, including faults on unmapped
// memory. Only the calling goroutine is protected.
func catchPanic(fn func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // enables it now, and restores the previous setting on return
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%w: %v", errPanicked, reason)
		}
	}()
	return fn()
}
