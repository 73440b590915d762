// Package statusline decides how often a log shows the status of a long task, such as a build, which changes every second.
package statusline

import (
	"strings"
	"time"
)

// Interval is the time between two lines about the same task.
const Interval = 30 * time.Second

// Repeats reports whether a log should omit the status, because its previous line is recent and differs only in the details.
func Repeats(status, previous string, shown time.Time) bool {
	return subject(status) == subject(previous) && time.Since(shown) < Interval
}

// subject returns a status without its details, which follow the first colon or comma.
func subject(status string) string {
	head, _, _ := strings.Cut(status, ": ")
	head, _, _ = strings.Cut(head, ", ")
	return head
}
