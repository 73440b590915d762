package diagnose

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestVerificationIsAwaitedWhileItAdvances(t *testing.T) {
	const never = time.Hour
	for name, c := range map[string]struct {
		stalls, ends   time.Duration
		worked, waited time.Duration
		notices        int
	}{
		"a small database": {stalls: never, ends: time.Second / 2, worked: time.Second / 2, waited: time.Second / 2},
		"a large database": {stalls: never, ends: 10 * time.Minute, worked: 10 * time.Minute, waited: 10 * time.Minute, notices: 1},
		"a stalled disk":   {ends: never, waited: lookTimeout},
		"a later stall":    {stalls: time.Minute, ends: never, worked: time.Minute, waited: time.Minute + lookTimeout, notices: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			done := make(chan struct{})
			defer time.AfterFunc(c.ends, func() { close(done) }).Stop()
			notices := 0
			worked := awaitProgress(t.Context(), done, func() bool { return time.Since(start) <= c.stalls }, func() { notices++ })
			if waited := time.Since(start); worked != c.worked || waited != c.waited || notices != c.notices {
				t.Errorf("%s: got %s of work in %s, and %d notices; want %+v", name, worked, waited, notices, c)
			}
		})
	}
}
