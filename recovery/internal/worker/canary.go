package worker

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// readCanary sets source.Heartbeat to the time in the key's last record. It adds a warning if that is not a valid time in the past.
func readCanary(tx *bolt.Tx, key string, source *recovery.Source) error {
	source.Canary = key
	source.Heartbeat = time.Time{}
	err := forEachRecord(tx, func(r rawRecord) error {
		if string(r.kv.Key) == key {
			source.Heartbeat = parseCanaryTime(r.kv.Value) // a tombstone has no value
		}
		return nil
	})
	if source.Heartbeat.IsZero() || source.Heartbeat.After(time.Now()) {
		source.Heartbeat = time.Time{}
		source.Warnings = append(source.Warnings, fmt.Sprintf("the backup's age is unknown because the key %q does not contain a past timestamp "+
			"with an unambiguous time zone. Write the output of `date -u +%%FT%%TZ` or `date +%%s` to the key", key))
	}
	return err
}

// The range of plausible Unix times in seconds, from 2001 to 2286. Numbers above the range are taken to be in a smaller unit.
const (
	earliestCanary = 1e9
	latestCanary   = 1e10
)

// maxCanaryBytes limits how much of a value is parsed. Every accepted time format is shorter.
const maxCanaryBytes = 64

// parseCanaryTime parses the usual output formats of date(1): RFC 3339, ISO 8601, the default format and Unix time. It returns the zero
// time for anything else, including ambiguous time zones such as CST, which exists in both America and China.
func parseCanaryTime(value []byte) time.Time {
	words := strings.Fields(string(value[:min(len(value), maxCanaryBytes)]))
	text := strings.ReplaceAll(strings.Join(words, " "), "GMT", "UTC")
	for _, layout := range canaryLayouts() {
		if at, err := time.Parse(layout, text); err == nil {
			return at.UTC()
		}
	}
	integer, _, _ := strings.Cut(text, ".") // date +%s.%N adds a fraction
	seconds, err := strconv.ParseInt(integer, 10, 64)
	for seconds >= latestCanary { // milliseconds and smaller units
		seconds /= 1000
	}
	if err != nil || seconds < earliestCanary {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

// canaryLayouts returns the accepted time layouts, all of which include a zone. time.Parse also accepts fractional seconds.
func canaryLayouts() []string {
	layouts := []string{
		"20060102T150405Z0700",
		"Mon Jan 2 15:04:05 UTC 2006", "Mon Jan 2 03:04:05 PM UTC 2006", "Mon 2 Jan 15:04:05 UTC 2006",
		"Mon 2 Jan 2006 15:04:05 UTC", "Mon 2 Jan 2006 03:04:05 PM UTC", "Mon, 2 Jan 2006 15:04:05 -0700",
	}
	for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006-01-02T15:04", "2006-01-02 15:04"} {
		for _, zone := range []string{"Z07:00", "Z0700", "Z07", " -07:00", " -0700", " UTC"} {
			layouts = append(layouts, layout+zone)
		}
	}
	return layouts
}
