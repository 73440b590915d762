// Package await polls for conditions and shares the results of expensive work.
//
// All polling goes through Until, so that every timeout error names the condition and the last reason why it did not hold. Code that waits
// for an etcd member uses Retry. Code that measures whether etcd does something within a time limit uses Confirm.
package await

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Condition describes what to wait for, and for how long.
type Condition struct {
	// Name completes the phrase "wait for ..." in errors, for example "a leader".
	Name string
	// Interval is the pause between attempts. The default is 50 ms.
	Interval time.Duration
	// Timeout limits the whole wait, in addition to the context. Zero means no limit.
	Timeout time.Duration
}

// permanentError marks an error that retrying cannot fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// Permanent wraps an error that retrying cannot fix. Until returns immediately when an attempt returns such an error.
func Permanent(reason error) error { return permanentError{error: reason} }

// Until calls attempt until it returns nil or a Permanent error. Any other error is the reason why the condition does not hold yet. If the
// wait times out or is canceled, the returned error wraps both the context's cause and the last reason.
//
// The context passed to attempt is done when the wait times out or is canceled.
func Until(ctx context.Context, c Condition, attempt func(context.Context) error) error {
	if c.Interval <= 0 {
		c.Interval = 50 * time.Millisecond
	}
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	start := time.Now()
	timer := time.NewTimer(c.Interval)
	defer timer.Stop()
	var last error
	for {
		if ctx.Err() == nil {
			reason := attempt(ctx)
			if reason == nil {
				return nil
			}
			if permanent, ok := errors.AsType[permanentError](reason); ok {
				return fmt.Errorf("wait for %s: %w", c.Name, permanent.error)
			}
			if last == nil || !isOutOfTime(ctx, c.Interval) {
				last = reason
			}
		}
		timer.Reset(c.Interval)
		select {
		case <-ctx.Done():
			return timeoutError(ctx, c, time.Since(start), last)
		case <-timer.C:
		}
	}
}

// Err is like ctx.Err, but also reports a deadline that has passed before the context's timer has fired. Dials and gRPC calls already fail
// in that interval. Check Err before taking a failed request as evidence about the server.
func Err(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && ctx.Err() == nil && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// isOutOfTime reports whether ctx is done, or will be before the next attempt. An attempt that fails at this point may only have run out of
// time, which a server can notice just before the client does. Its error would hide the more useful error from the previous attempt.
func isOutOfTime(ctx context.Context, interval time.Duration) bool {
	deadline, hasDeadline := ctx.Deadline()
	expiresSoon := hasDeadline && time.Until(deadline) < interval
	return ctx.Err() != nil || expiresSoon
}

func timeoutError(ctx context.Context, c Condition, waited time.Duration, last error) error {
	err := context.Cause(ctx)
	if errors.Is(ctx.Err(), err) { // any other cause is a complete message, often with a duration of its own
		err = fmt.Errorf("%w after %s", err, waited.Round(time.Millisecond))
	}
	if last == nil {
		return fmt.Errorf("wait for %s: %w", c.Name, err)
	}
	return fmt.Errorf("wait for %s: %w; last error: %w", c.Name, err, last)
}

// Pause blocks for the duration, or returns the context's cause if the context is done first. It is for delays that are part of a drill,
// such as the time before a fault is injected. To wait for a condition, use Until.
func Pause(ctx context.Context, duration time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(duration):
		return nil
	}
}

// Sleep is like Pause, for callers that check the context in their next step.
func Sleep(ctx context.Context, duration time.Duration) { _ = Pause(ctx, duration) }

// NextSecond waits until the clock has left the second of the given time. Users' tokens and file names often contain the time in seconds,
// and nobody takes two backups or makes two restores within one.
func NextSecond(ctx context.Context, since time.Time) error {
	return Pause(ctx, max(time.Until(since.Truncate(time.Second).Add(time.Second)), 0))
}
