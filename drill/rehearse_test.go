package drill

import (
	"context"
	"errors"
	"testing"
	"time"
)

// Only a canceled run gives a lower bound for the recovery time. A run that fails by itself does not.
func TestGaveUpIsLoggedOnlyAfterCancellation(t *testing.T) {
	failure := errors.New("it broke")
	for name, c := range map[string]struct {
		canceled bool
		failure  error
		want     bool
	}{
		"canceled": {true, failure, true}, "failed": {false, failure, false}, "canceled after success": {true, nil, false},
	} {
		d := openTestDrill(t)
		ctx, cancel := context.WithCancel(t.Context())
		canceledAt := recordCancelTime(ctx)
		before := time.Now()
		if c.canceled {
			cancel()
		}
		err := d.logCancellation(canceledAt(), c.failure)
		cancel()
		if at := d.events.At(EventGaveUp); !errors.Is(err, c.failure) || at.IsZero() == c.want || c.want && at.Before(before.Add(-time.Second)) {
			t.Errorf("%s: got error %v and event time %s; want error %v and event %t", name, err, at, c.failure, c.want)
		}
	}
}
