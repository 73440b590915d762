package load

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestPaceFollowsTheStrongestDemand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Load
		var writes atomic.Int64
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { // a write takes 1 ms, and is due after 99 ms under a throttle
			for ctx.Err() == nil && l.pace.begin(ctx, time.Now().Add(99*time.Millisecond)) {
				writes.Add(1)
				l.pace.end()
				select {
				case <-ctx.Done():
				case <-time.After(time.Millisecond):
				}
			}
		}()
		expectRate := func(when string, want int64) {
			t.Helper()
			<-time.After(2 * rushTail)
			before := writes.Load()
			<-time.After(time.Second)
			if got := writes.Load() - before; got < want-1 || got > want+1 {
				t.Errorf("%s: got %d writes per second, want %d", when, got, want)
			}
		}
		expectRate("at first", 1000)
		lift := l.Throttle()
		expectRate("under a throttle", 10)
		end := l.Rush()
		expectRate("in a rush", 1000)
		resumeFirst := l.PauseWrites()
		resumeSecond := l.PauseWrites()
		resumeFirst()
		expectRate("in the second of two pauses", 0)
		resumeSecond()
		end()
		expectRate("after the rush", 10)
		lift()
		expectRate("at last", 1000)
	})
}
