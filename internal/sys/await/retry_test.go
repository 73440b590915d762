package await

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryGivesASlowMemberEnoughTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		request := Request{Name: "x", FirstAttempt: time.Second, RetryIf: func(error) bool { return false }}
		attempts := 0
		got, err := Get(t.Context(), request, func(ctx context.Context) (int, error) {
			attempts++
			return attempts, Pause(ctx, 7*time.Second)
		})
		if got != 4 || err != nil {
			t.Errorf("got %d, %v; want success in the fourth attempt, which may take 8 s", got, err)
		}
	})
}

func TestRetryWaitsWhileThereIsProgress(t *testing.T) {
	reason := errors.New("no leader")
	for name, c := range map[string]struct {
		progressFor time.Duration
		progressErr error
		readyAfter  time.Duration
		want        time.Duration
		expires     bool
	}{
		"no progress":                {readyAfter: time.Hour, want: time.Minute, expires: true},
		"no response":                {progressFor: time.Hour, progressErr: reason, readyAfter: time.Hour, want: time.Minute, expires: true},
		"progress that stops":        {progressFor: 90 * time.Second, readyAfter: time.Hour, want: 3 * time.Minute, expires: true},
		"progress without an end":    {progressFor: time.Hour, readyAfter: time.Hour, want: maxPeriods * time.Minute, expires: true},
		"progress until it responds": {progressFor: time.Hour, readyAfter: 150 * time.Second, want: 150 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				progress := func(context.Context) (uint64, error) {
					return 1 + uint64(min(time.Since(start), c.progressFor)), c.progressErr
				}
				err := Retry(t.Context(), Request{Name: "x", Patience: time.Minute, Progress: progress}, func(context.Context) error {
					if time.Since(start) < c.readyAfter {
						return reason
					}
					return nil
				})
				if waited := time.Since(start); waited != c.want || (err != nil) != c.expires {
					t.Errorf("got %v after %s, want to wait for %s", err, waited, c.want)
				}
				for _, want := range []error{ErrExpired, context.DeadlineExceeded, reason} {
					if c.expires && !errors.Is(err, want) {
						t.Errorf("got %v, want it to wrap %v", err, want)
					}
				}
			})
		})
	}
}

func TestRetryDoesNotExpireForOtherReasons(t *testing.T) {
	reason := errors.New("permission denied")
	for name, result := range map[string]func(cancel context.CancelCauseFunc) error{
		"not worth retrying": func(context.CancelCauseFunc) error { return reason },
		"permanent":          func(context.CancelCauseFunc) error { return Permanent(reason) },
		"canceled": func(cancel context.CancelCauseFunc) error {
			cancel(reason)
			return context.Canceled
		},
	} {
		ctx, cancel := context.WithCancelCause(t.Context())
		attempts := 0
		err := Retry(ctx, Request{Name: "x", RetryIf: func(error) bool { return false }}, func(context.Context) error {
			attempts++
			return result(cancel)
		})
		if !errors.Is(err, reason) || errors.Is(err, ErrExpired) || attempts != 1 {
			t.Errorf("%s: got %v after %d attempts, want %v after 1", name, err, attempts, reason)
		}
		cancel(nil)
	}
}

func TestConfirm(t *testing.T) {
	timeout := context.DeadlineExceeded
	rejected := errors.New("rejected")
	for name, c := range map[string]struct {
		steps   []error
		control error
		want    error
	}{
		"success":               {steps: []error{nil}},
		"not a timeout":         {steps: []error{rejected}, want: rejected},
		"slow once":             {steps: []error{timeout, nil}},
		"times out twice":       {steps: []error{timeout, timeout}, want: ErrConfirmed},
		"the retry is rejected": {steps: []error{timeout, rejected}, want: ErrConfirmed},
		"nothing works":         {steps: []error{timeout}, control: timeout, want: ErrUnconfirmed},
	} {
		calls := 0
		step := func(context.Context) error {
			calls++
			return c.steps[calls-1]
		}
		err := Confirm(t.Context(), step, func(context.Context) error { return c.control })
		if !errors.Is(err, c.want) || errors.Is(err, ErrConfirmed) != errors.Is(c.want, ErrConfirmed) || calls != len(c.steps) {
			t.Errorf("%s: got %v after %d calls, want %v after %d", name, err, calls, c.want, len(c.steps))
		}
	}
}

// expiringContext is a context whose timer never cancels it.
type expiringContext struct {
	context.Context //nolint:containedctx // the type is a context
	deadline        time.Time
}

func (c *expiringContext) Deadline() (time.Time, bool) { return c.deadline, true }

func TestConfirmIgnoresAStepThatTheCallersDeadlineCutShort(t *testing.T) {
	ctx := &expiringContext{Context: t.Context(), deadline: time.Now().Add(time.Hour)}
	step := func(context.Context) error { return context.DeadlineExceeded }
	err := Confirm(ctx, step, func(context.Context) error {
		ctx.deadline = time.Now()
		return nil
	})
	if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrConfirmed) {
		t.Errorf("got %v, want an unconfirmed timeout", err)
	}
}
