package intake

import (
	"regexp"
	"strings"
	"time"
)

// The date patterns are anchored, because parseName tries them at the start of each number and word. Two-digit years are not recognized,
// because they are indistinguishable from days, times of day and versions.
const (
	yearGroup      = `(?P<year>20\d\d)`
	dayGroup       = `(?P<day>\d\d?)`
	monthNameGroup = `(?P<month>jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?|` +
		`oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)`
	ordinalSuffix = `(?:st|nd|rd|th)?`
	wordSeparator = `[-_., ]{0,2}`
)

// Numeric dates. The groups of each pattern correspond to the fields of numericDate.
var (
	yearFirst       = regexp.MustCompile(`^(20\d\d)([-_./]?)(\d\d)([-_./]?)(\d\d)`)
	yearFirstShort  = regexp.MustCompile(`^(20\d\d)([-_./])(\d\d?)([-_./])(\d\d?)`)
	yearLast        = regexp.MustCompile(`^(\d\d?)([-_./])(\d\d?)([-_./])(20\d\d)`)
	yearLastCompact = regexp.MustCompile(`^(\d\d)()(\d\d)()(20\d\d)`)
)

// Dates with a month name.
var (
	dayMonthName  = regexp.MustCompile(`(?i)^` + dayGroup + ordinalSuffix + wordSeparator + monthNameGroup + wordSeparator + yearGroup)
	monthNameDay  = regexp.MustCompile(`(?i)^` + monthNameGroup + wordSeparator + dayGroup + ordinalSuffix + wordSeparator + yearGroup)
	yearMonthName = regexp.MustCompile(`(?i)^` + yearGroup + `[-_./ ]?` + monthNameGroup + `[-_./ ]?` + dayGroup)
	// dateCommand matches the output of date(1), in which the time of day precedes the year: Dec 24 16:00:00 UTC 2026.
	dateCommand = regexp.MustCompile(`(?i)^` + monthNameGroup + `[-_ ]{1,2}` + dayGroup +
		`(?P<clock>[-_ ]\d\d[-:_]\d\d[-:_]\d\d[-_ a-z]*)[-_ ]` + yearGroup)
)

// numericDate is the text of a date that consists of three numbers. The separators may be empty.
type numericDate struct {
	first     string
	firstSep  string
	second    string
	secondSep string
	third     string
	length    int // length of the matched text
}

// matchNumericDate matches one of the numeric date patterns at the start of text.
func matchNumericDate(pattern *regexp.Regexp, text string) (numericDate, bool) {
	m := pattern.FindStringSubmatch(text)
	if m == nil {
		return numericDate{}, false
	}
	return numericDate{first: m[1], firstSep: m[2], second: m[3], secondSep: m[4], third: m[5], length: len(m[0])}, true
}

// hasPlausibleSeparators reports whether the separators suit a year-first date. They may differ only if the month and day are joined
// (2026-1217) or if part of the date is a directory (2026/12-17). This rejects 2026_01-15, which is a year followed by a time of day.
func (d numericDate) hasPlausibleSeparators() bool {
	spansDirectories := d.firstSep == "/" || d.secondSep == "/"
	return d.firstSep == d.secondSep || d.secondSep == "" || spansDirectories
}

// parseYearFirst parses dates such as 2026-12-17, 20261217 and 2026/12/17.
func parseYearFirst(text string) (nameTime, bool) {
	for _, pattern := range []*regexp.Regexp{yearFirst, yearFirstShort} {
		date, ok := matchNumericDate(pattern, text)
		if !ok || !date.hasPlausibleSeparators() {
			continue
		}
		if found, ok := dateAndClock(number(date.first), number(date.second), number(date.third), text, date.length); ok {
			return found, true
		}
	}
	return nameTime{}, false
}

// parseYearLast parses day-first and month-first dates, such as 24-12-2026 and 12242026.
func parseYearLast(text string) (nameTime, bool) {
	date, ok := matchNumericDate(yearLast, text)
	if !ok {
		date, ok = matchNumericDate(yearLastCompact, text)
	}
	if !ok || date.firstSep != date.secondSep {
		return nameTime{}, false
	}
	year := number(date.third)
	dayFirst, isDayFirst := dateAndClock(year, number(date.second), number(date.first), text, date.length)
	monthFirst, isMonthFirst := dateAndClock(year, number(date.first), number(date.second), text, date.length)
	found := dayFirst
	switch {
	case !isDayFirst && !isMonthFirst:
		return nameTime{}, false
	case !isDayFirst:
		found = monthFirst
	case isMonthFirst && !dayFirst.at.Equal(monthFirst.at):
		found.markAmbiguous()
	}
	found.dayFirst = dayFirst.at
	found.monthFirst = monthFirst.at
	return resolveOverlap(found, date, text)
}

// resolveOverlap handles a year-last date whose year also starts a year-first date. For example, node-01-13-2026-12-24 could mean
// 13 January 2026 at 12:24, or node 01-13 on 24 December 2026. It returns false if the year-first date is the better interpretation, which
// parseName then finds when it reaches the year. Otherwise it returns found, marked as ambiguous if both are equally plausible.
func resolveOverlap(found nameTime, date numericDate, text string) (nameTime, bool) {
	yearOffset := date.length - len(date.third)
	overlapping, ok := parseYearFirst(text[yearOffset:])
	if !ok {
		return found, true
	}
	if yearOffset+overlapping.length > found.length { // the year-first date accounts for more of the name
		return nameTime{}, false
	}
	// A different separator after the year, as in 13-01-2026_12-24, marks the end of the year-last date.
	separatorContinues := date.firstSep != "" && strings.HasPrefix(text[date.length:], date.firstSep)
	if !separatorContinues || !overlapping.dateOnly {
		return found, true
	}
	if len(date.first) == 1 || len(date.second) == 1 { // date(1) pads days and months, so these numbers are something else
		return nameTime{}, false
	}
	found.markAmbiguous()
	return found, true
}

// parseMonthName parses dates with an English month name, such as 24-Dec-2026, Dec-24-2026, 2026-Dec-24 and the output of date(1).
func parseMonthName(text string) (nameTime, bool) {
	for _, pattern := range []*regexp.Regexp{dateCommand, dayMonthName, monthNameDay, yearMonthName} {
		match := pattern.FindStringSubmatch(text)
		if match == nil {
			continue
		}
		group := func(name string) string { return match[pattern.SubexpIndex(name)] }
		year := number(group("year"))
		month := monthNumber(group("month"))
		day := number(group("day"))
		length := len(match[0])
		if pattern != dateCommand {
			return dateAndClock(year, month, day, text, length)
		}
		found, ok := dateAndClock(year, month, day, group("clock"), 0)
		found.length = length
		return found, ok
	}
	return nameTime{}, false
}

// dateAndClock validates a date that ends at text[end], and adds the time of day that follows it, if any.
func dateAndClock(year, month, day int, text string, end int) (nameTime, bool) {
	date := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if year < firstYear || int(date.Month()) != month || date.Day() != day {
		return nameTime{}, false
	}
	rest := text[end:]
	if c, ok := parseClock(rest); ok && !dottedAddress.MatchString(rest) {
		return nameTime{at: date.Add(c.sinceMidnight), zoneless: c.zoneless, length: end + c.length}, true
	}
	if rest != "" && isDigit(rest[0]) { // part of a longer number
		return nameTime{}, false
	}
	return nameTime{at: date, zoneless: true, dateOnly: true, length: end}, true
}

// monthNumber converts a name that monthNameGroup matched to a number from 1 to 12.
func monthNumber(name string) int {
	return strings.Index("jan feb mar apr may jun jul aug sep oct nov dec", strings.ToLower(name[:3]))/len("jan ") + 1
}
