package intake

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

const octetPattern = `(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`

// All patterns are anchored, because parseName tries them at the start of each number and word.
var (
	// epoch matches a Unix time in seconds, milliseconds, microseconds or nanoseconds, and captures the seconds.
	epoch         = regexp.MustCompile(`^(1\d{9})(?:\d{3}){0,3}(?:\D|$)`)
	longNumber    = regexp.MustCompile(`^\d{8,}`)
	dottedAddress = regexp.MustCompile(`^[-_. ]*` + octetPattern + `(?:\.` + octetPattern + `){3}(?:\D|$)`)
	dashedAddress = regexp.MustCompile(`^(` + octetPattern + `(?:-` + octetPattern + `){3})(?:\D|$)`)
	// gardenerRevision matches the revision range that starts the name of a Gardener snapshot.
	gardenerRevision = regexp.MustCompile(`^(?:Full|Incr)-\d+-\d+-`)
	// identifier matches revisions, dotted versions, UUIDs and hashes, whose digits can look like a time by chance.
	identifier = regexp.MustCompile(`(?i)^(rev(?:ision)?[-_=]?\d+|v\d+(?:\.\d+)+|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|` +
		`[0-9a-f]*\d[a-f]+\d+[a-f][0-9a-f]*|[a-f]+\d+[a-f]+\d[0-9a-f]*)(?:[^0-9a-z]|$)`)
)

// nameTime is one date or time in a name.
type nameTime struct {
	// at is the time, or the start of the day for a date alone. It is zero if the date is ambiguous.
	at       time.Time
	zoneless bool // the name specifies no time zone
	dateOnly bool // the name specifies no time of day
	isEpoch  bool // the name contains a Unix time
	// dayFirst and monthFirst are the valid interpretations of a numeric date that ends with the year.
	dayFirst, monthFirst time.Time
	length               int // length of the matched text
}

// isKnown reports whether a time was found and has only one interpretation. For example, 05-12-2026 could be in May or in December.
func (t nameTime) isKnown() bool { return !t.at.IsZero() }

// markAmbiguous discards the time, but keeps its length and its possible interpretations, which can still order a series of backups.
func (t *nameTime) markAmbiguous() { t.at = time.Time{} }

// parsedName is the information that a backup's path contains.
type parsedName struct {
	// time is the last unambiguous time in the path, so a file's own name takes precedence over its directory's name.
	time nameTime
	// last is the last time in the path, even if it is ambiguous.
	last nameTime
	// job identifies the backup job that wrote the file. If the path contains a time, job is the path with each time replaced
	// by "#" and without compression extensions. Otherwise it is the path itself.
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
			if found.isKnown() {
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
	var inToken func(byte) bool
	switch {
	case isDigit(text[0]):
		inToken = isDigit
	case isLetter(text[0]):
		inToken = isLetter
	default:
		return 1
	}
	n := 1
	for n < len(text) && inToken(text[n]) {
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

// timestamp converts the time to a timestamp. A date without a time of day means the end of that day, or now if the day has not ended yet.
func (t nameTime) timestamp(now time.Time) timestamp {
	s := exactTimestamp(t.at, FromName)
	s.zoneless = t.zoneless
	if !t.dateOnly || !t.isKnown() || t.at.After(now) {
		return s
	}
	s.At = t.at.Add(24*time.Hour - time.Second)
	if s.At.After(now) {
		s.At = now.UTC()
	}
	return s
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
