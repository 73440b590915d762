package drill

import (
	"context"
	"errors"
	"testing"
	"time"
)

// TestOnlyAnEndFromOutsideShowsHowLongNobodyCouldWrite ends drills by their context and by a failure of
// their own. Only the first shows a minimum recovery time.
func TestOnlyAnEndFromOutsideShowsHowLongNobodyCouldWrite(t *testing.T) {
	failure := errors.New("it broke")
	for name, c := range map[string]struct {
		cancelled bool
		failure   error
		want      bool
	}{
		"given up": {true, failure, true}, "a failure": {false, failure, false}, "complete before": {true, nil, false},
	} {
		d := opened(t)
		ctx, cancel := context.WithCancel(t.Context())
		canceledAt := recordCancelTime(ctx)
		before := time.Now()
		if c.cancelled {
			cancel()
		}
		err := d.logGaveUp(canceledAt(), c.failure)
		cancel()
		if at := d.events.At(EventGaveUp); !errors.Is(err, c.failure) || at.IsZero() == c.want || c.want && at.Before(before.Add(-time.Second)) {
			t.Errorf("%s: %v, %s", name, err, at)
		}
	}
}
