package harness

import (
	"context"
	"errors"
)

// ErrRuntime indicates that the runtime failed to manage a member, for example to create its node, wait for its exit or look up its
// address. It implies nothing about etcd or the member's data.
var ErrRuntime = errors.New("the runtime failed")

// runtimeError is an error from a call to a runtime. It matches ErrRuntime, and keeps the runtime's message.
type runtimeError struct{ error }

// Unwrap returns the runtime's error.
func (e runtimeError) Unwrap() error { return e.error }

// Is reports whether target is ErrRuntime.
func (runtimeError) Is(target error) bool { return target == ErrRuntime }

// fromRuntime makes the error of a call to a runtime match ErrRuntime, unless the caller has stopped waiting for the call.
func fromRuntime(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	return runtimeError{error: err}
}
