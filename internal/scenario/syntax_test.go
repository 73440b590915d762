package scenario

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

// encodings returns the text as various editors save it.
func encodings(t *testing.T, text string) []string {
	t.Helper()
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(windows)
	if err != nil {
		t.Fatal(err)
	}
	return []string{text, "\ufeff" + windows, strings.ReplaceAll(text, "\n", "\r"), utf16}
}

func TestASyntaxErrorQuotesTheLineOfTheMistake(t *testing.T) {
	// In each file, the line that starts with ! has the mistake.
	for marked, part := range map[string]string{
		"steps:\n- compact\n!kill: m1\n- heal: m1\n":                                 "dash",
		"steps:\n!-backup:\n    name: a\n- compact\n":                                "dash",
		"steps:\n!  - backup:\n      name: a\n- compact\n- compact\n":                "same number of spaces",
		"steps:\n!- backup\n    name: a\n":                                           "colon",
		"steps:\n- backup:\n!    name a\n    from: m1\n":                             "colon",
		"zones:\n!  east:[m1]\n  west: [m2]\nsteps: [compact]\n":                     "colon",
		"steps:\n  - compact\n!    kill: m1\n":                                       "dash",
		"steps:\n  - backup: a\n  - kill: m1\n\n  # now\n!  heal: m1\n  - compact\n": "dash",
		"name: a\nsteps:\n  - compact\n!  heal: m1":                                  "dash",
		"steps:\n!  kill: m1\n  wait: 1s\n  - heal: m1\n":                            "dash",
		"steps:\n!  -kill: m1\n  - heal: m1\n":                                       "dash",
		"steps:\n  - kill: m1\n!  -heal: m1\n":                                       "dash",
		"steps:\n!    - kill: m1\n  - heal: m1\n  - compact\n":                       "same number of spaces",
		"steps:\n  - kill: m1\n! - heal: m1\n  - compact\n":                          "same number of spaces",
		"steps:\n  - kill: m1\n!   - heal: m1\n  - compact\n":                        "same number of spaces",
		"! name: a\nsteps:\n  - compact\n":                                           "same number of spaces",
		"!name: Drill: disk full\nsteps: [compact]\n":                                "Quote",
		"# a\n---\nmembers: 3\n!name: Drill: disk full\nsteps: [compact]\n":          "Quote",
		"!name: @night\nsteps: [compact]\n":                                          "Quote",
		"!members 3\nsteps: [compact]\n":                                             "colon",
		"!steps\n  - kill: m1\n":                                                     "colon",
		"name: a\n!members:3\nsteps: [compact]\n":                                    "colon",
		"steps:\n!  - kill: [m1, m2\n  - heal: all\n  - compact\n":                   "bracket",
		"steps:\n!  - backup: {name: a\n  - compact\n":                               "bracket",
		"steps: [\n  {kill: m1},\n!  {kill: m2}\n  {heal: all}\n]\n":                 "comma",
		"!name: \"a\nsteps:\n  - compact\n":                                          "quote is not closed",
		"members: 3\n!name: \"a\nsteps:\n  - backup: \"b\"\n":                        "quote is not closed",
		"name: \"a\n  b\"\nsteps: [\n  compact,\n  compact]\n!members: 3: 4\n":       "Quote",
		"steps:\n  - kill: &a m1\n!  - heal: *b\n":                                   "unknown anchor",
		"steps:\n!\t- kill: m1\n":                                                    "has a tab",
		"steps:\n  - kill: m1\n  - compact\n\n!\t- heal: m1\n":                       "has a tab",
		"steps:\n  - backup:\n      name: a\n!    \tfrom: m1\n":                      "has a tab",
		"steps:\n!  -\tkill: m1\n":                                                   "has a tab",
		"# a\u00a0b\nsteps:\n  - kill: m1\n!  heal: m1\n":                            "dash",
		"steps:\n  - compact\n!  - compact\x1b\n  - compact\n":                       "control characters",
	} {
		before, after, _ := strings.Cut(marked, "!")
		line, _, _ := strings.Cut(after, "\n")
		for _, text := range encodings(t, before+after) {
			_, err := Parse(text)
			expectMistake(t, text, err, strings.Count(before, "\n")+1, fmt.Sprintf("%q", line))
			expectMistake(t, text, err, strings.Count(before, "\n")+1, part)
		}
	}
}

func TestALineInALegacyEncodingIsFound(t *testing.T) {
	text := file("compact", "name: Z\xfcrich\n")
	_, err := Parse(text)
	expectMistake(t, text, err, 3, "UTF-8")
}

func TestAliasesCannotExpandEnormously(t *testing.T) {
	repeated := func(word string, n int) string { return strings.TrimSuffix(strings.Repeat(word+",", n), ",") }
	nested := "- kill: &a0 [m1]"
	for i := range 70 {
		nested += fmt.Sprintf("\n- kill: &a%d [*a%d, *a%[2]d]", i+1, i)
	}
	for _, text := range []string{
		file(`kill: &s "`+repeated("m1", 300)+`"; heal: [`+repeated("*s", 300)+"]", ""),
		file("&s {kill: ["+repeated("m1", 3000)+"]}"+strings.Repeat("; *s", 199), ""),
		file("compact", "etcd-flag: [&s '"+repeated("pre-vote=true", 200)+"', "+repeated("*s", 200)+"]"),
		file("kill: &s [m1, *s]", ""),
		"steps:\n" + nested,
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), "aliases") {
			t.Errorf("%.60q: got %v", text, err)
		}
	}
	ordinary := file("&s {kill: {members: &m [m1, m2], during: compaction}}"+strings.Repeat("; heal: *m; *s", 99), "")
	if s, err := Parse(ordinary); err != nil || len(s.Steps) != 199 {
		t.Errorf("got %d steps, %v", len(s.Steps), err)
	}
}
