// Package speclimit gives a Ginkgo suite a time after which it starts no further spec. Unlike Ginkgo's --timeout, reaching it is no
// failure, and the running specs finish. Only the tests of make soak use it.
package speclimit

import (
	"flag"
	"sync"
	"time"

	"github.com/onsi/ginkgo/v2"
)

// Register adds the flag -time-limit to the suite. Like ginkgo.Describe, it returns a value only so that it can be called at package level.
func Register() bool {
	start := sync.OnceValue(time.Now) // at the first spec, because the suite's setup may build etcd for longer than the limit
	limit := flag.Duration("time-limit", 0, "skip the specs that have not started this long after the first; 0 for no limit")
	return ginkgo.BeforeEach(func() {
		if *limit > 0 && time.Since(start()) > *limit {
			ginkgo.Skip("the time limit has been reached")
		}
	})
}
