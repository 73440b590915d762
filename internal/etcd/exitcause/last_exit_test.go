package exitcause

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestLastExit(t *testing.T) {
	const (
		start      = `{"level":"info","msg":"Running: "}`
		terminated = `{"level":"info","msg":"received signal; shutting down","signal":"terminated"}`
		killed     = "etcd.service: Main process exited, code=killed, status=9/KILL"
		stopping   = "Stopping etcd.service - etcd..."
	)
	minute := func(n int) time.Time { return time.Date(2026, 12, 29, 10, n, 0, 0, time.UTC) }
	for name, c := range map[string]struct {
		lines []string // one per minute
		want  Exit
	}{
		"a signal":         {[]string{start, terminated, killed}, Exit{Time: minute(1), Signal: "SIGTERM"}},
		"a signal in 3.4":  {[]string{"N | pkg/osutil: received interrupt signal, shutting down..."}, Exit{Time: minute(0), Signal: "SIGINT"}},
		"a signal, twice":  {[]string{terminated, start, killed}, Exit{Time: minute(2), Signal: "SIGKILL", Previous: minute(0)}},
		"a panic, twice":   {[]string{"panic: a", start, start, "panic: a"}, Exit{Time: minute(3), Previous: minute(0)}},
		"an earlier run's": {[]string{terminated, start}, Exit{Previous: minute(0)}},
		"a stop, twice": {
			[]string{stopping, terminated, start, stopping, terminated}, Exit{Time: minute(4), Signal: "SIGTERM", IsRequested: true},
		},
		"too little memory": {
			[]string{"etcd.service: A process of this unit has been killed by the OOM killer.", killed},
			Exit{Time: minute(0), Signal: "SIGKILL from the OOM killer"},
		},
	} {
		var log strings.Builder
		for i, line := range c.lines {
			fmt.Fprintf(&log, "%s host unit[1]: %s\n", minute(i).Format(time.RFC3339), line)
		}
		if got := LastExit(log.String()); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
