package verify

import (
	"fmt"
	"strings"
	"time"
)

// plural formats a count with a noun that has a regular plural: "1 key", "2 keys".
func plural[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// joinNames formats a non-empty list as "a, b and c".
func joinNames(list []string) string {
	last := len(list) - 1
	if last == 0 {
		return list[0]
	}
	return strings.Join(list[:last], ", ") + " and " + list[last]
}

// seconds formats a duration as "1.5s".
func seconds(d time.Duration) string { return fmt.Sprintf("%.1fs", d.Seconds()) }
