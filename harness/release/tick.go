package release

import (
	"sync"
	"time"
)

// tickInterval is the time between progress lines.
const tickInterval = time.Second

// Tick passes the result of line to progress immediately and then every second, until stop is called. The elapsed time is rounded to whole
// seconds. Once stop has returned, progress is not called again. It is safe to call stop more than once. progress must not be nil.
func Tick(progress func(string), line func(elapsed time.Duration) string) (stop func()) {
	start := time.Now()
	stopping := make(chan struct{})
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		ticker := time.NewTicker(tickInterval)
		defer ticker.Stop()
		for {
			progress(line(time.Since(start).Round(time.Second)))
			select {
			case <-stopping:
				return
			case <-ticker.C:
			}
		}
	}()
	return sync.OnceFunc(func() {
		close(stopping)
		<-stopped
	})
}
