package collect

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

// maxLogLine is the length of the longest log line that is read. Counting stops at a longer one.
const maxLogLine = 4 << 20

// warningCounts counts log entries by their message and error.
type warningCounts map[string]int

// commonestWarning returns a sentence about the warning that the members have logged most often since the given time, or "" if there is
// none. It often explains a timeout, because etcd does not tell clients why it keeps rejecting a request.
func commonestWarning(ctx context.Context, members []*harness.Member, since time.Time) string {
	counts := warningCounts{}
	for _, m := range members {
		if log, err := m.Logs(ctx); err == nil { // a member that was never started has no log
			counts.add(log, since)
			_ = log.Close() // read-only
		}
	}
	return counts.String()
}

// add counts the warnings and errors in a JSON log that are not older than since.
func (c warningCounts) add(log io.Reader, since time.Time) {
	lines := bufio.NewScanner(log)
	lines.Buffer(nil, maxLogLine)
	for lines.Scan() {
		var entry struct{ Level, TS, Msg, Error string }
		if json.Unmarshal(lines.Bytes(), &entry) != nil || entry.Level != "warn" && entry.Level != "error" {
			continue
		}
		// etcd writes the zone offset without a colon, unlike RFC 3339 (client/pkg/logutil/zap.go).
		if at, err := time.Parse("2006-01-02T15:04:05Z0700", entry.TS); err == nil && at.Before(since) {
			continue
		}
		if entry.Error != "" {
			entry.Msg += ": " + entry.Error
		}
		c[entry.Msg]++
	}
}

// isRoutine reports whether a healthy member logs the warning too: for nearly every request if it is busy, and for the invalid requests
// that the workload sends on purpose.
func isRoutine(warning string) bool {
	routine := []string{"took too long", "request stats", "slow fdatasync", "failed to apply request"}
	return slices.ContainsFunc(routine, func(text string) bool { return strings.Contains(warning, text) })
}

// String describes the most frequent warning. Routine warnings count only if there are no others, which they would hide.
func (c warningCounts) String() string {
	warnings := slices.Sorted(maps.Keys(c))
	if len(warnings) == 0 {
		return ""
	}
	subject := "The members' most frequent warning"
	if others := slices.DeleteFunc(slices.Clone(warnings), isRoutine); len(others) > 0 && len(others) < len(warnings) {
		warnings = others
		subject = "Apart from routine ones, the members' most frequent warning"
	}
	commonest := slices.MaxFunc(warnings, func(a, b string) int { return cmp.Compare(c[a], c[b]) })
	times := fmt.Sprintf("%d times", c[commonest])
	if c[commonest] == 1 {
		times = "once"
	}
	return fmt.Sprintf("%s was %q (%s)", subject, commonest, times)
}
