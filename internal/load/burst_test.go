package load

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestABurstHasOneWritePerWorkerInFlightAndIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const workers = 4
		l := Load{options: Options{Workers: workers}}
		l.Throttle()
		var writes atomic.Int64
		for range workers {
			go func() {
				for l.pace.begin(t.Context(), time.Now().Add(time.Hour)) {
					writes.Add(1)
					<-time.After(time.Millisecond)
					l.pace.end()
				}
			}()
		}
		expectWrites := func(when string, want int64) {
			t.Helper()
			<-time.After(time.Second)
			if got := writes.Swap(0); got != want {
				t.Errorf("%s: got %d writes, want %d", when, got, want)
			}
		}
		l.StartBurst(t.Context())
		l.EndBurst()
		expectWrites("with an immediate fault", workers)
		l.StartBurst(t.Context())
		expectWrites("with a slow fault", burstWrites*workers)
		l.PauseWrites()
		l.StartBurst(t.Context())
		expectWrites("in a pause", 0)
	})
}
