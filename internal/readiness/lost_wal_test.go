package readiness

import (
	"testing"
	"time"
)

// A member that was not started again since the outage says nothing about the writes before it.
func TestOnlyAStartAfterTheOutageTellsWhatIsInTheLog(t *testing.T) {
	const log = `{"level":"info","ts":"2026-12-21T13:36:59.5Z","msg":"restarting local member","commit-index":3}
{"level":"info","ts":"2026-12-21T13:37:00Z","msg":"ready to serve client requests"}
{"level":"info","ts":"2026-12-21T13:37:18.9Z","msg":"restarting local member","commit-index":4231}
panic: something
`
	for _, c := range []struct {
		outage string
		index  int64
		began  bool
	}{
		{"2026-12-21T13:36:50Z", 4231, true},
		{"2026-12-21T13:37:10Z", 4231, true},
		{"2026-12-21T13:37:20Z", 0, false},
	} {
		since, err := time.Parse(time.RFC3339, c.outage)
		if err != nil {
			t.Fatal(err)
		}
		if index, began := lastStart(log, since); index != c.index || began != c.began {
			t.Errorf("outage at %s: entry %d, %t; want %d, %t", c.outage, index, began, c.index, c.began)
		}
	}
}
