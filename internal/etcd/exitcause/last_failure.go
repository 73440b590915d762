package exitcause

import (
	"encoding/json"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxMessageRunes limits the length of LastFailure's message.
const maxMessageRunes = 400

var (
	// criPrefix and journalPrefix match what a container runtime and `journalctl --output=short-iso` put before a line.
	criPrefix     = regexp.MustCompile(`^(\d{4}-\S+) (?:stdout|stderr) ([FP]) ?`)
	journalPrefix = regexp.MustCompile(`^(\d{4}-\d\d-\d\dT\S+) \S+ [^\s:]+: `)
	// capnslogLine matches etcd 3.4's default format, and consoleLine that of --log-format=console.
	capnslogLine = regexp.MustCompile(`^(?:(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\S*) )?([A-Z]) \| (.*)`)
	consoleLine  = regexp.MustCompile(`^(\d{4}-\S+)\t([a-z]+)\t(?:\S+\.go:\d+\t)?(.*)`)
	// flagError matches the errors of Go's flag package.
	flagError = regexp.MustCompile(`^(flag provided but not defined|flag needs an argument|bad flag syntax|invalid (boolean )?value ".*" for)`)
)

// LastFailure returns the last message in etcd's log that explains an exit, as one line. It returns "" if there is none, or if etcd has
// been ready since. The time is that of the message or of the nearest earlier line, and is zero if there is none.
func LastFailure(log string) (at time.Time, message string) {
	for now, e := range entries(log) {
		// A logger's panic is followed by the runtime's report, which lacks the details.
		repeated, isPanic := strings.CutPrefix(e.text, "panic: ")
		isRepeat := isPanic && !e.isLogged && now.Sub(at) < time.Second && strings.Contains(message, repeated)
		switch {
		case strings.Contains(e.text, "ready to serve client requests"):
			at = time.Time{}
			message = ""
		case e.explainsExit() && !isRepeat:
			at = now
			message = e.text
		}
	}
	runes := []rune(strings.Join(strings.Fields(message), " "))
	if len(runes) > maxMessageRunes {
		return at, string(runes[:maxMessageRunes]) + "..."
	}
	return at, string(runes)
}

// entries returns the entries of a log. An entry's time is that of the nearest line that has one, or zero.
func entries(log string) iter.Seq2[time.Time, logEntry] {
	return func(yield func(time.Time, logEntry) bool) {
		var now time.Time
		var partial string
		for line := range strings.Lines(log) {
			stamp, text, isPartial := cutPrefix(strings.TrimRight(line, "\r\n"))
			if partial += text; isPartial {
				continue
			}
			e := parseEntry(partial)
			e.line = partial
			partial = ""
			for _, candidate := range []string{e.stamp, stamp} { // the prefix wins, because capnslog omits the time zone
				if parsed := parseTime(candidate); !parsed.IsZero() {
					now = parsed
				}
			}
			if !yield(now, e) {
				return
			}
		}
	}
}

// cutPrefix removes what the journal or a container runtime has added to a line. isPartial is set if the next line continues it.
func cutPrefix(line string) (stamp, text string, isPartial bool) {
	if match := criPrefix.FindStringSubmatch(line); match != nil {
		return match[1], line[len(match[0]):], match[2] == "P"
	}
	if match := journalPrefix.FindStringSubmatch(line); match != nil {
		return match[1], line[len(match[0]):], false
	}
	var docker struct{ Log, Time string }
	if strings.HasPrefix(line, `{"log":`) && json.Unmarshal([]byte(line), &docker) == nil {
		text, isComplete := strings.CutSuffix(docker.Log, "\n")
		return docker.Time, text, !isComplete
	}
	return "", line, false
}

// logEntry is a line that etcd has written.
type logEntry struct {
	line      string
	stamp     string
	text      string
	isLogged  bool // it comes from etcd's logger
	isFatal   bool
	isWarning bool // also set for an error
}

func parseEntry(line string) logEntry {
	fatal := fatalMessage(line)
	var entry struct {
		Level, Msg, Error string
		TS                json.RawMessage
	}
	if strings.HasPrefix(line, "{") && json.Unmarshal([]byte(line), &entry) == nil {
		if fatal == "" {
			return loggedEntry(string(entry.TS), entry.Level, strings.TrimSuffix(entry.Msg+": "+entry.Error, ": "))
		}
		return loggedEntry(string(entry.TS), entry.Level, fatal)
	}
	for _, format := range []*regexp.Regexp{capnslogLine, consoleLine} {
		if match := format.FindStringSubmatch(line); match != nil {
			return loggedEntry(match[1], match[2], match[3])
		}
	}
	return logEntry{text: line, isFatal: fatal != "" || flagError.MatchString(line)}
}

func loggedEntry(stamp, level, text string) logEntry {
	return logEntry{
		stamp:     strings.Trim(stamp, `"`),
		text:      text,
		isLogged:  true,
		isFatal:   slices.Contains([]string{"fatal", "panic", "C"}, level),
		isWarning: slices.Contains([]string{"warn", "error", "W", "E"}, level),
	}
}

// explainsExit reports whether etcd exits after the entry. It does so after some warnings too (server/etcdmain/etcd.go, and run in
// server/etcdserver/server.go).
func (e logEntry) explainsExit() bool {
	warnings := []string{
		"failed to verify flags", "error verifying flags", "failed to start: ", "discovery token was already used",
		"the member has been permanently removed",
	}
	return e.isFatal || e.isWarning && slices.ContainsFunc(warnings, func(text string) bool { return strings.Contains(e.text, text) })
}

// parseTime returns the zero value for an unknown format.
func parseTime(stamp string) time.Time {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", time.DateTime} {
		if parsed, err := time.ParseInLocation(layout, stamp, time.Local); err == nil {
			return parsed
		}
	}
	return time.Time{}
}
