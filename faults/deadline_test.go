package faults

import (
	"context"
	"errors"
	"testing"
	"time"
)

// overdueContext is a context whose deadline has passed, but whose timer has yet to cancel it.
type overdueContext struct {
	context.Context //nolint:containedctx // the type is a context
}

func (overdueContext) Deadline() (time.Time, bool) { return time.Now().Add(-time.Millisecond), true }

func TestRunningMemberIsNotTakenForDownAtTheDeadline(t *testing.T) {
	m := new(leaderlessMember).serve(t)
	endpoint, err := m.Endpoint(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ctx := overdueContext{Context: t.Context()}
	for check, err := range map[string]error{
		"closed port":  checkPortClosed(ctx, m.Name(), endpoint.Client),
		"unresponsive": checkUnresponsive(ctx, m, time.Minute),
	} {
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: got %v, want %v", check, err, context.DeadlineExceeded)
		}
	}
}
