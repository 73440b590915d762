package fetch

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestWrapDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		soon, cancel := context.WithTimeout(t.Context(), deadlineSkew/2)
		defer cancel()
		later, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		canceled, cancelNow := context.WithTimeout(t.Context(), deadlineSkew/2)
		cancelNow()
		reset := status.Error(codes.Canceled, "stream terminated by RST_STREAM with error code: CANCEL")
		for name, c := range map[string]struct {
			ctx      context.Context
			err      error
			deadline bool
		}{
			"noticed by the server":    {later, status.Error(codes.DeadlineExceeded, "deadline"), true},
			"noticed by the context":   {later, context.DeadlineExceeded, true},
			"reset at the deadline":    {soon, reset, true},
			"reset before deadline":    {later, reset, false},
			"reset without a deadline": {t.Context(), reset, false},
			"canceled by the caller":   {canceled, reset, false},
			"a broken stream":          {soon, status.Error(codes.Unavailable, "the server went away"), false},
		} {
			got := wrapDeadline(c.ctx, c.err)
			if errors.Is(got, context.DeadlineExceeded) != c.deadline || !errors.Is(got, c.err) {
				t.Errorf("%s: got %v, want it to wrap %v and to match DeadlineExceeded: %t", name, got, c.err, c.deadline)
			}
		}
	})
}

func TestThrottleReportsContextErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		soon, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		for name, c := range map[string]struct {
			ctx  context.Context
			want error
		}{"too slow": {soon, context.DeadlineExceeded}, "canceled": {canceled, context.Canceled}} {
			// This stream takes four seconds.
			_, err := io.Copy(io.Discard, limitRate(c.ctx, bytes.NewReader(make([]byte, 4*MinRate)), MinRate))
			if got := streamError(c.ctx, err); !errors.Is(got, c.want) {
				t.Errorf("%s: got %v, want %v", name, got, c.want)
			}
		}
	})
}
