package await

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// DefaultPatience is longer than several failed elections, which etcd repeats every one or two seconds, and longer than a slow disk
	// needs to delete the keys of many leases that expire at once.
	DefaultPatience = 2 * time.Minute
	// defaultAttempt is longer than etcd's own request timeout of 7 seconds, so that etcd's error explains a failed attempt.
	defaultAttempt = 10 * time.Second
	// maxPeriods limits a wait for a member that makes progress but never responds, because a run need not have a deadline.
	maxPeriods = 5
)

// ErrExpired indicates that Retry gave up. This proves nothing about the member: the check that needed the response has not run.
var ErrExpired = errors.New("gave up waiting")

// Request describes an idempotent request, or a state to poll for. Only Name is required.
type Request struct {
	// Name completes the phrase "wait for ..." in errors, for example "the version of m1".
	Name string
	// Patience is how long to keep trying while there is no progress. The default is DefaultPatience.
	Patience time.Duration
	// Progress returns a number that changes whenever the member makes progress, such as its applied index. If the number has changed when
	// Patience runs out, the wait starts over, up to five periods in total. It is not called unless an attempt fails.
	Progress func(context.Context) (uint64, error)
	// RetryIf reports whether an error is worth another attempt, as transient.Is does. If it is nil, every error is. An attempt that ran
	// out of time is always repeated, and one that returned a Permanent error never is.
	RetryIf func(error) bool
	// FirstAttempt limits the first attempt, because etcd can drop a request during an election without responding. The limit doubles each
	// time an attempt reaches it, so that a member that is merely slow gets enough time. The default is 10 seconds.
	FirstAttempt time.Duration
	// Interval is the pause between attempts. The default is 50 ms.
	Interval time.Duration
}

// Retry calls attempt until it returns nil or an error that is not worth retrying. Do not use it for a request that changes something each
// time it is applied, such as a workload's write.
//
// If the patience runs out, the error wraps ErrExpired, context.DeadlineExceeded and the last attempt's error. If ctx is done first, the
// error wraps its cause instead of ErrExpired.
func Retry(ctx context.Context, request Request, attempt func(context.Context) error) error {
	r := retrier{Request: request, attempt: attempt, limit: cmp.Or(request.FirstAttempt, defaultAttempt)}
	condition := Condition{Name: r.Name, Interval: r.Interval, Timeout: cmp.Or(r.Patience, DefaultPatience)}
	for period := 1; ; period++ {
		err := Until(ctx, condition, r.try)
		if err == nil || r.failed || ctx.Err() != nil {
			return err
		}
		if period == maxPeriods || !r.progressed(ctx) {
			return expiredError{error: err}
		}
	}
}

// Get is like Retry for a request that returns a value.
func Get[T any](ctx context.Context, request Request, attempt func(context.Context) (T, error)) (value T, err error) {
	err = Retry(ctx, request, func(ctx context.Context) (err error) {
		value, err = attempt(ctx)
		return err
	})
	return value, err
}

// expiredError matches ErrExpired without repeating in its text that the wait has ended.
type expiredError struct{ error }

func (e expiredError) Unwrap() []error { return []error{ErrExpired, e.error} }

// retrier holds the state of one call to Retry.
type retrier struct {
	Request
	attempt func(context.Context) error
	limit   time.Duration // of the next attempt
	failed  bool          // an attempt has returned an error that is not worth retrying
	sampled bool          // Progress has been called
	mark    uint64        // the latest result of Progress
}

func (r *retrier) try(ctx context.Context) error {
	attemptCtx, cancel := context.WithTimeout(ctx, r.limit)
	defer cancel()
	err := r.attempt(attemptCtx)
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(permanentError)):
		r.failed = true
		return err
	case isOutOfTime(attemptCtx, r.limit/100): // the server may have noticed the deadline first
		r.limit = min(2*r.limit, cmp.Or(r.Patience, DefaultPatience))
	case r.RetryIf != nil && !r.RetryIf(err):
		r.failed = true
		return Permanent(err)
	}
	if !r.sampled {
		r.progressed(ctx)
	}
	return err
}

// progressed calls Progress and reports whether its result has changed. A member that does not respond has made no progress.
func (r *retrier) progressed(ctx context.Context) bool {
	if r.Progress == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(r.FirstAttempt, defaultAttempt))
	defer cancel()
	r.sampled = true
	mark, err := r.Progress(ctx)
	if err != nil || mark == r.mark {
		return false
	}
	r.mark = mark
	return true
}

// ErrConfirmed indicates that a step failed twice, although a control request succeeded in between.
var ErrConfirmed = errors.New("the step timed out, a control request then succeeded, and the step failed again")

// ErrUnconfirmed indicates that both a step and the control request after it failed. The step's failure then proves nothing by itself.
var ErrUnconfirmed = errors.New("the control request failed too")

// Confirm runs a step that measures a guarantee within its own time limit. If the step times out, Confirm runs control, which shows whether
// the member and the machine work at all. If control fails, the error wraps ErrUnconfirmed. Otherwise Confirm repeats the step once, and an
// error then wraps ErrConfirmed. Any other result of the first attempt is returned unchanged. The step must be safe to repeat.
func Confirm(ctx context.Context, step, control func(context.Context) error) error {
	err := step(ctx)
	if Err(ctx) != nil || !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if controlErr := control(ctx); controlErr != nil {
		return fmt.Errorf("%w; %w: %w", err, ErrUnconfirmed, controlErr)
	}
	if err = step(ctx); err == nil || Err(ctx) != nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrConfirmed, err)
}
