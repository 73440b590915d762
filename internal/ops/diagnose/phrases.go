package diagnose

import (
	"cmp"
	"strings"

	"github.com/dustin/go-humanize/english"
)

func series(words []string) string { return cmp.Or(english.WordSeries(words, "and"), "no member") }

func count(n int, noun string) string { return english.Plural(n, noun, "") }

// commas joins words as etcd's flags expect it.
func commas(words []string) string { return strings.Join(words, ",") }
