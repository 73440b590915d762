package worker

import (
	"errors"
	"fmt"
	"runtime/debug"
)

var errPanicked = errors.New("panic")

// survive turns a panic into an error that wraps errPanicked. Damaged files cause panics, also by access to memory that is not mapped. Only
// this goroutine is protected.
func survive(touch func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%w: %v", errPanicked, reason)
		}
	}()
	return touch()
}
