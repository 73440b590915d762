package report

import (
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"
)

// pluralize formats a count with a noun: "1 key", "2000 keys". english.Plural would separate the thousands.
func pluralize(n int64, noun string) string {
	return fmt.Sprint(n, " ", english.PluralWord(int(n), noun, ""))
}

// FormatDuration formats a duration with about two significant digits: "3.1s", "28s", "1m52s".
func FormatDuration(d time.Duration) string {
	switch {
	case d < 9950*time.Millisecond: // a longer duration would be rounded to "10.0s"
		return fmt.Sprintf("%.1fs", d.Seconds())
	case d.Round(time.Second) < time.Minute:
		return fmt.Sprintf("%.0fs", d.Seconds())
	default:
		return d.Round(time.Second).String()
	}
}

// formatShortDuration formats a duration with up to millisecond precision. A positive duration is never shown as "0s".
func formatShortDuration(d time.Duration) string {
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
		return FormatDuration(d)
	}
}

// CompactDuration formats a duration exactly, without trailing zero units: "5m" instead of "5m0s".
func CompactDuration(d time.Duration) string {
	if d == 0 {
		return "0s"
	}
	text := d.String()
	if d%time.Minute == 0 {
		text = strings.TrimSuffix(text, "0s")
	}
	if d%time.Hour == 0 {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// formatAge formats an age to the second, or in whole days if it is at least two days.
func formatAge(age time.Duration) string {
	if age < 48*time.Hour {
		return age.Round(time.Second).String()
	}
	return pluralize(int64(age/(24*time.Hour)), "day")
}

// FormatTime formats a time in UTC. It returns "" for the zero time.
func FormatTime(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return at.UTC().Format("2 January 2006 15:04:05 UTC")
}

// FormatSize formats a number of bytes, rounded down to whole bytes, KiB or MiB. It uses a larger unit only if at least two digits
// remain.
func FormatSize(n int64) string {
	units := []string{"bytes", "KiB", "MiB"}
	for n >= 10*1024 && len(units) > 1 {
		n /= 1024
		units = units[1:]
	}
	return fmt.Sprintf("%d %s", n, units[0])
}

// formatOr returns format(value), or fallback if value is the zero value.
func formatOr[T comparable](value T, format func(T) string, fallback string) string {
	var zero T
	if value == zero {
		return fallback
	}
	return format(value)
}

// formatValue is fmt.Sprint for a single value of a specific type.
func formatValue[T any](value T) string { return fmt.Sprint(value) }

// mapSlice returns the result of convert for each value.
func mapSlice[T, U any](values []T, convert func(T) U) []U {
	var converted []U
	for _, value := range values {
		converted = append(converted, convert(value))
	}
	return converted
}
