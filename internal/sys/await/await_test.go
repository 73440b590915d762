package await

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestUntilReturnsWhenTheConditionHolds(t *testing.T) {
	tries := 0
	err := Until(t.Context(), Condition{Name: "three tries", Interval: time.Millisecond}, func(context.Context) error {
		if tries++; tries < 3 {
			return errors.New("not yet")
		}
		return nil
	})
	if err != nil || tries != 3 {
		t.Errorf("got %v after %d tries, want nil after 3", err, tries)
	}
}

func TestUntilReportsConditionAndLastReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reason := errors.New("the port is closed")
		err := Until(t.Context(), Condition{Name: "m1 ready", Interval: time.Millisecond, Timeout: 20 * time.Millisecond},
			func(context.Context) error { return reason })
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, reason) {
			t.Errorf("got %v, want it to wrap DeadlineExceeded and %v", err, reason)
		}
		if err == nil || !strings.Contains(err.Error(), "wait for m1 ready") {
			t.Errorf("got %v, want an error that includes the condition's name", err)
		}
	})
}

// An attempt that is interrupted by the deadline reports only the interruption.
func TestUntilKeepsReasonFromBeforeDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reason := errors.New("no leader")
		first := true
		err := Until(t.Context(), Condition{Name: "x", Interval: time.Millisecond, Timeout: 50 * time.Millisecond},
			func(ctx context.Context) error {
				if first {
					first = false
					return reason
				}
				<-ctx.Done()
				return ctx.Err()
			})
		if !errors.Is(err, reason) {
			t.Errorf("got %v, want it to wrap %v", err, reason)
		}
	})
}

// A server may notice the deadline just before the client's context is done.
func TestUntilKeepsReasonWhenServerTimesOutFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reason := errors.New("no leader")
		first := true
		err := Until(t.Context(), Condition{Name: "x", Interval: 20 * time.Millisecond, Timeout: 100 * time.Millisecond},
			func(ctx context.Context) error {
				if first {
					first = false
					return reason
				}
				deadline, _ := ctx.Deadline()
				<-time.After(time.Until(deadline) - 5*time.Millisecond)
				return errors.New("deadline exceeded, says the server")
			})
		if !errors.Is(err, reason) {
			t.Errorf("got %v, want it to wrap %v", err, reason)
		}
	})
}

func TestUntilStopsOnPermanentError(t *testing.T) {
	reason := errors.New("the process exited")
	tries := 0
	err := Until(t.Context(), Condition{Name: "x", Interval: time.Hour}, func(context.Context) error {
		tries++
		return Permanent(reason)
	})
	if !errors.Is(err, reason) || tries != 1 {
		t.Errorf("got %v after %d tries, want %v after 1", err, tries, reason)
	}
}

func TestUntilReturnsContextCause(t *testing.T) {
	cause := errors.New("interrupted")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	err := Until(ctx, Condition{Name: "x"}, func(context.Context) error {
		t.Error("attempt was called with a canceled context")
		return nil
	})
	if !errors.Is(err, cause) {
		t.Errorf("got %v, want it to wrap %v", err, cause)
	}
}
