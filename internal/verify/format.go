package verify

import (
	"fmt"
	"time"

	"github.com/dustin/go-humanize/english"
)

// plural formats a count with a noun: "1 key", "2000 keys". english.Plural would separate the thousands.
func plural[N int | int64](n N, noun string) string {
	return fmt.Sprint(n, " ", english.PluralWord(int(n), noun, ""))
}

// seconds formats a duration as "1.5s".
func seconds(d time.Duration) string { return fmt.Sprintf("%.1fs", d.Seconds()) }
