package intake

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// maxListedParts is the number of parts above which a command uses a glob pattern, if possible, instead of listing them.
const maxListedParts = 4

// pipeCommand returns a shell command that passes the output of producer to the command that the user ran. It never writes to an existing
// file.
func (u *unpacker) pipeCommand(producer string) string {
	if u.offer.Command == "" || u.offer.Command == "check" {
		return producer + " | etcd-drill check -"
	}
	return `backup=$(mktemp) && ` + producer + ` > "$backup" && etcd-drill ` + u.offer.Command + ` "$backup"`
}

// operand returns the current file as a shell word.
func (u *unpacker) operand() string {
	if u.result.isStream {
		return "-"
	}
	return recovery.QuotePath(u.displayPath())
}

// splitProblem completes the sentence "FILE is ..." for a part of a split file, and returns the remedy.
func (u *unpacker) splitProblem(s *splitFile) (what, remedy string) {
	switch {
	case u.inArchive():
		return "part of a split file", "Extract the archive, then join the parts"
	case s.incomplete:
		return "either truncated or part of an incomplete split file", "Put all parts in one directory, then run the command again"
	}
	return "part of a split file", "Join the parts first: " + u.pipeCommand("cat "+s.operands())
}

// operands returns the parts as shell words, in order.
func (s *splitFile) operands() string {
	if len(s.parts) > maxListedParts && s.prefix != "" {
		wildcards := strings.Repeat("?", len(s.parts[0])-len(s.prefix))
		if matches, err := filepath.Glob(glob.Quote(s.prefix) + wildcards); err == nil && slices.Equal(matches, s.parts) {
			return recovery.QuotePath(s.prefix) + wildcards
		}
	}
	var words []string
	for _, part := range s.parts {
		words = append(words, recovery.QuotePath(part))
	}
	return strings.Join(words, " ")
}
