package report

import (
	"fmt"
	"time"
)

// count returns a number with its noun.
func count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// seconds formats a time with about two digits: "3.1s", "28s", "1m52s".
func seconds(d time.Duration) string {
	switch {
	case d < 9950*time.Millisecond:
		return fmt.Sprintf("%.1fs", d.Seconds())
	case d.Round(time.Second) < time.Minute:
		return fmt.Sprintf("%.0fs", d.Seconds())
	default:
		return d.Round(time.Second).String()
	}
}

// fine formats a time that may be very short. Only 0 reads as "0s".
func fine(d time.Duration) string {
	switch {
	case d <= 0:
		return "0s"
	case d < time.Millisecond:
		return "<1ms"
	case d < 10*time.Millisecond:
		return fmt.Sprintf("%dms", d.Milliseconds())
	case d < time.Second:
		return fmt.Sprintf("%.2fs", d.Seconds())
	default:
		return seconds(d)
	}
}

// known formats a value that is not zero, and returns none for zero.
func known[T comparable](value T, format func(T) string, none string) string {
	var zero T
	if value == zero {
		return none
	}
	return format(value)
}

func plain[T any](value T) string { return fmt.Sprint(value) }
