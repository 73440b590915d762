package await

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestCauseIsQuotedWithoutASecondDuration(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("timed out after 15m"))
	const want = "wait for m1: timed out after 15m"
	if got := timeoutError(ctx, Condition{Name: "m1"}, time.Second, nil).Error(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
