package election

import (
	"strings"
	"testing"
	"time"
)

func TestLimitsFollowTheFlags(t *testing.T) {
	for flags, want := range map[string]struct{ limit, period time.Duration }{
		"--name=m1":              {time.Minute, 3 * time.Second},
		"--election-timeout=200": {time.Minute, 3 * time.Second},
		"--election-timeout=200 --election-timeout=10000": {80 * time.Second, 30 * time.Second},
		"-election-timeout=50_000":                        {400 * time.Second, 150 * time.Second},
		"--election-timeout=0x7d0":                        {time.Minute, 6 * time.Second},
	} {
		timeout := Timeout(strings.Fields(flags))
		if limit, period := Allow(time.Minute, timeout), Scale(3*time.Second, timeout); limit != want.limit || period != want.period {
			t.Errorf("%s: got a limit of %s and a period of %s, want %s and %s", flags, limit, period, want.limit, want.period)
		}
	}
}
