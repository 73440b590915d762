package intake

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	monthPattern = `(jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?|oct(?:ober)?|` +
		`nov(?:ember)?|dec(?:ember)?)`
	octetPattern = `(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`
)

// All patterns are anchored, because parseName tries them at the start of each number and word. Two-digit years are not recognized, because
// they are indistinguishable from days, times of day and versions.
var (
	yearFirst        = regexp.MustCompile(`^(20\d\d)([-_./]?)(\d\d)([-_./]?)(\d\d)`)
	yearFirstShort   = regexp.MustCompile(`^(20\d\d)([-_./])(\d\d?)([-_./])(\d\d?)`)
	yearLast         = regexp.MustCompile(`^(\d\d?)([-_./])(\d\d?)([-_./])(20\d\d)`)
	yearLastCompact  = regexp.MustCompile(`^(\d\d)()(\d\d)()(20\d\d)`)
	dayMonthName     = regexp.MustCompile(`(?i)^(\d\d?)(?:st|nd|rd|th)?[-_., ]{0,2}` + monthPattern + `[-_., ]{0,2}(20\d\d)`)
	monthNameDay     = regexp.MustCompile(`(?i)^` + monthPattern + `[-_., ]{0,2}(\d\d?)(?:st|nd|rd|th)?[-_., ]{0,2}(20\d\d)`)
	yearMonthName    = regexp.MustCompile(`(?i)^(20\d\d)[-_./ ]?` + monthPattern + `[-_./ ]?(\d\d?)`)
	dateCommand      = regexp.MustCompile(`(?i)^` + monthPattern + `[-_ ]{1,2}(\d\d?)([-_ ]\d\d[-:_]\d\d[-:_]\d\d[-_ a-z]*)[-_ ](20\d\d)`)
	epoch            = regexp.MustCompile(`^(1\d{9})(?:\d{3}){0,3}(?:\D|$)`)
	longNumber       = regexp.MustCompile(`^\d{8,}`)
	dottedAddress    = regexp.MustCompile(`^[-_. ]*` + octetPattern + `(?:\.` + octetPattern + `){3}(?:\D|$)`)
	dashedAddress    = regexp.MustCompile(`^(` + octetPattern + `(?:-` + octetPattern + `){3})(?:\D|$)`)
	gardenerRevision = regexp.MustCompile(`^(?:Full|Incr)-\d+-\d+-`)
	// identifier matches revisions, dotted versions, UUIDs and hashes, whose digits can look like a time by chance.
	identifier = regexp.MustCompile(`(?i)^(rev(?:ision)?[-_=]?\d+|v\d+(?:\.\d+)+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|` +
		`[0-9a-f]*\d[a-f]+\d+[a-f][0-9a-f]*|[a-f]+\d+[a-f]+\d[0-9a-f]*)(?:[^0-9a-z]|$)`)
)

// nameTime is one date or time in a name.
type nameTime struct {
	// at is the time, or the start of the day for a date alone. It is zero if the name is ambiguous.
	at       time.Time
	zoneless bool
	dateOnly bool
	isEpoch  bool
	// dayFirst and monthFirst are the valid interpretations of a numeric date that ends with the year.
	dayFirst, monthFirst time.Time
	length               int // length of the matched text
}

// parsedName is the information that a backup's path contains.
type parsedName struct {
	// time is the last unambiguous time in the path, so a file's own name takes precedence over its directory's name.
	time nameTime
	// last is the last time in the path, even if it is ambiguous.
	last nameTime
	// job identifies the backup job that wrote the file. It is the path without times and compression extensions.
	job string
}

// parseName finds the times in a slash-separated path.
func parseName(name string) parsedName {
	var parsed parsedName
	var job strings.Builder
	for rest := name; rest != ""; {
		n := skippedLength(rest)
		if found, ok := timeAtStart(rest); ok && n == 0 {
			parsed.last = found
			if !found.at.IsZero() {
				parsed.time = found
			}
			job.WriteByte('#')
			rest = rest[found.length:]
			continue
		}
		if n == 0 {
			n = tokenLength(rest)
		}
		if longNumber.MatchString(rest) || gardenerRevision.MatchString(rest) {
			job.WriteString(strings.Map(dropDigit, rest[:n])) // revisions change with every backup
		} else {
			job.WriteString(rest[:n])
		}
		rest = rest[n:]
	}
	parsed.job = name
	if parsed.last.length > 0 {
		parsed.job = wrapperExtensions.ReplaceAllString(job.String(), "")
	}
	return parsed
}

// skippedLength returns the length of the address, revision, version or hash that text starts with, or 0.
func skippedLength(text string) int {
	for _, pattern := range []*regexp.Regexp{identifier, dashedAddress} {
		if m := pattern.FindStringSubmatch(text); m != nil {
			return len(m[1])
		}
	}
	return len(gardenerRevision.FindString(text))
}

// tokenLength returns the length of the number, word or other byte that text starts with.
func tokenLength(text string) int {
	n := 1
	for n < len(text) && (isDigit(text[0]) && isDigit(text[n]) || isLetter(text[0]) && isLetter(text[n])) {
		n++
	}
	return n
}

// timeAtStart parses the date or time that text starts with.
func timeAtStart(text string) (nameTime, bool) {
	if m := epoch.FindStringSubmatch(text); m != nil {
		at := time.Unix(int64(number(m[1])), 0).UTC()
		return nameTime{at: at, isEpoch: true, length: tokenLength(text)}, at.Year() >= firstYear
	}
	for _, parse := range []func(string) (nameTime, bool){parseYearFirst, parseYearLast, parseMonthName} {
		if found, ok := parse(text); ok {
			return found, true
		}
	}
	return nameTime{}, false
}

// parseYearFirst parses dates such as 2026-12-17, 20261217 and 2026/12/17.
func parseYearFirst(text string) (nameTime, bool) {
	for _, pattern := range []*regexp.Regexp{yearFirst, yearFirstShort} {
		m := pattern.FindStringSubmatch(text)
		if m == nil || m[2] != m[4] && m[4] != "" && m[2] != "/" && m[4] != "/" { // 2026_01-15 is a year and a time of day
			continue
		}
		if found, ok := dateAndClock(number(m[1]), number(m[3]), number(m[5]), text, len(m[0])); ok {
			return found, true
		}
	}
	return nameTime{}, false
}

// parseYearLast parses day-first and month-first dates, such as 24-12-2026 and 12242026.
func parseYearLast(text string) (nameTime, bool) {
	m := yearLast.FindStringSubmatch(text)
	if m == nil {
		m = yearLastCompact.FindStringSubmatch(text)
	}
	if m == nil || m[2] != m[4] {
		return nameTime{}, false
	}
	dayFirst, isDayFirst := dateAndClock(number(m[5]), number(m[3]), number(m[1]), text, len(m[0]))
	monthFirst, isMonthFirst := dateAndClock(number(m[5]), number(m[1]), number(m[3]), text, len(m[0]))
	found := dayFirst
	switch {
	case !isDayFirst && !isMonthFirst:
		return nameTime{}, false
	case !isDayFirst:
		found = monthFirst
	case isMonthFirst && !dayFirst.at.Equal(monthFirst.at):
		found.at = time.Time{}
	}
	found.dayFirst = dayFirst.at
	found.monthFirst = monthFirst.at

	// The year can also start a date, as in node-01-13-2026-12-24.
	year := len(m[0]) - len(m[5])
	other, ok := parseYearFirst(text[year:])
	if !ok {
		return found, true
	}
	if year+other.length > found.length {
		return nameTime{}, false
	}
	if m[2] != "" && strings.HasPrefix(text[len(m[0]):], m[2]) && other.dateOnly {
		if len(m[1]) == 1 || len(m[3]) == 1 { // date(1) pads days and months, so these numbers are something else
			return nameTime{}, false
		}
		found.at = time.Time{}
	}
	return found, true
}

// parseMonthName parses dates with an English month name, such as 24-Dec-2026, Dec-24-2026, 2026-Dec-24 and the output of date(1).
func parseMonthName(text string) (nameTime, bool) {
	if m := dateCommand.FindStringSubmatch(text); m != nil {
		found, ok := dateAndClock(number(m[4]), monthNumber(m[1]), number(m[2]), m[3], 0)
		found.length = len(m[0])
		return found, ok
	}
	if m := dayMonthName.FindStringSubmatch(text); m != nil {
		return dateAndClock(number(m[3]), monthNumber(m[2]), number(m[1]), text, len(m[0]))
	}
	if m := monthNameDay.FindStringSubmatch(text); m != nil {
		return dateAndClock(number(m[3]), monthNumber(m[1]), number(m[2]), text, len(m[0]))
	}
	if m := yearMonthName.FindStringSubmatch(text); m != nil {
		return dateAndClock(number(m[1]), monthNumber(m[2]), number(m[3]), text, len(m[0]))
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

// timestamp converts the time to a timestamp. A date without a time of day means the end of that day, or now if the day has not ended yet.
func (t nameTime) timestamp(now time.Time) timestamp {
	s := exactTimestamp(t.at, FromName)
	s.zoneless = t.zoneless
	if !t.dateOnly || t.at.IsZero() || t.at.After(now) {
		return s
	}
	s.At = t.at.Add(24*time.Hour - time.Second)
	if s.At.After(now) {
		s.At = now.UTC()
	}
	return s
}

func monthNumber(name string) int {
	return strings.Index("jan feb mar apr may jun jul aug sep oct nov dec", strings.ToLower(name[:3]))/4 + 1
}

// number converts the digits that a pattern matched. An optional group that did not match is 0.
func number(digits string) int {
	n, err := strconv.Atoi(digits)
	if err != nil {
		return 0
	}
	return n
}

func isDigit(b byte) bool  { return b >= '0' && b <= '9' }
func isLetter(b byte) bool { return b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' }

func dropDigit(r rune) rune {
	if r >= '0' && r <= '9' {
		return -1
	}
	return r
}
