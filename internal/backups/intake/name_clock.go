package intake

import (
	"regexp"
	"strings"
	"time"
)

const (
	hourPattern     = `(?i)^(?:[-_ ]at[-_ ]|[-_., T]{0,3})([01]\d|2[0-3])`
	fractionPattern = `(?:[.,]\d{1,9}|[-_]?\d{3})?`
)

// In each pattern, the last group matches the character after the time, because Go's regular expressions have no lookahead.
var (
	colonClock = regexp.MustCompile(hourPattern + `:([0-5]\d)(?::([0-5]\d)` + fractionPattern + `)?(\D|$)`)
	otherClock = regexp.MustCompile(hourPattern + `(?:[-._h]?([0-5]\d)(?:[-._m]?([0-5]\d)s?` + fractionPattern + `)?)?(\D|$)`)
	halfOfDay  = regexp.MustCompile(`(?i)^[-_. ]?([ap])\.?m([^a-z]|$)`)
	zoneOffset = regexp.MustCompile(`(?i)^(?:[-_. ]?(?:UTC|GMT)|[_ ])?(?P<sign>[-+])(?P<hours>0\d|1[0-4])(?:[-:_]?(?P<minutes>00|30|45))?` +
		`(\D|$)`)
	zoneHours = regexp.MustCompile(`(?i)^[-_. ]?(?:UTC|GMT)(?P<sign>[-+])(?P<hours>\d)(?:[-:_]?(?P<minutes>00|30|45))?(\D|$)`)
	zoneUTC   = regexp.MustCompile(`(?i)^(?:Z|[-_. ]?(?:UTC|GMT))([^a-z]|$)`)
)

// clock is a time of day in a name.
type clock struct {
	sinceMidnight time.Duration // in UTC unless zoneless is set; it can be negative or exceed a day
	zoneless      bool
	length        int // length of the matched text
}

// parseClock parses the time of day that follows a date, such as T16:00:00Z, -1600, _04-00-PM or T18:00:00+02:00.
func parseClock(text string) (clock, bool) {
	m := colonClock.FindStringSubmatch(text)
	if m == nil {
		m = otherClock.FindStringSubmatch(text)
	}
	if m == nil {
		return clock{}, false
	}
	hour := number(m[1])
	minute := number(m[2])
	second := number(m[3])
	length := matchLength(m)
	if half := halfOfDay.FindStringSubmatch(text[length:]); half != nil && hour <= 12 {
		hour %= 12
		if strings.EqualFold(half[1], "p") {
			hour += 12
		}
		length += matchLength(half)
	}
	offset, zoneLength := parseZone(text[length:])
	local := time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute + time.Duration(second)*time.Second
	return clock{sinceMidnight: local - offset, zoneless: zoneLength == 0, length: length + zoneLength}, true
}

// parseZone parses the zone that text starts with. The length is 0 if there is none. Abbreviations such as CST are not unique, so they
// do not count as a zone.
func parseZone(text string) (offset time.Duration, length int) {
	for _, pattern := range []*regexp.Regexp{zoneOffset, zoneHours} {
		m := pattern.FindStringSubmatch(text)
		if m == nil {
			continue
		}
		isNegative := m[pattern.SubexpIndex("sign")] == "-"
		hours := m[pattern.SubexpIndex("hours")]
		minutes := m[pattern.SubexpIndex("minutes")]
		// A suffix such as -01, without minutes and without "UTC" or "GMT" before it, is more likely a counter than an offset.
		isCounter := isNegative && minutes == "" && text[0] == '-' && !zoneUTC.MatchString(text)
		if pattern == zoneOffset && isCounter {
			continue
		}
		offset = time.Duration(number(hours))*time.Hour + time.Duration(number(minutes))*time.Minute
		if isNegative {
			offset = -offset
		}
		return offset, matchLength(m)
	}
	if m := zoneUTC.FindStringSubmatch(text); m != nil {
		return 0, matchLength(m)
	}
	return 0, 0
}

// matchLength returns the length of a match without its last group.
func matchLength(m []string) int { return len(m[0]) - len(m[len(m)-1]) }
