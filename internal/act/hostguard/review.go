package hostguard

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Review reads a resolved command line, the text files in it, and the scripts that those refer to. It returns an error wrapping ErrRefused
// if the rule refuses one of their commands. Unless a comment confirms the script, it also refuses:
//
//   - A script that mentions a path or the port of a real host, if no file uses a DRILL_ variable. A --verify script needs none.
//   - A runbook or a restore command that can write to the data of one of this machine's members.
//
// A comment in one of the command line's files confirms the whole command, and one in a different script confirms only that script.
func (r Rule) Review(argv []string) error {
	if len(argv) == 0 {
		return nil
	}
	sources := readCommand(argv)
	var all program
	for _, s := range sources {
		all.functions = append(all.functions, s.functions...)
		all.confirmed = all.confirmed || s.confirmed && s.isDirect
		all.adapted = all.adapted || s.adapted && s.path != ""
		all.setsEndpoints = all.setsEndpoints || s.setsEndpoints
	}
	var unconditional, first *Refusal
	for _, s := range sources {
		r.Confirmed = all.confirmed || s.confirmed
		for _, c := range s.commands {
			if refusal := r.reviewCommand(c, all).at(s.path, c.line); refusal != nil && refusal.Unconditional {
				unconditional = cmp.Or(unconditional, refusal)
			} else {
				first = cmp.Or(first, refusal)
			}
		}
	}
	refusal := cmp.Or(unconditional, first)
	exposed := slices.IndexFunc(r.Members, func(m Member) bool { return m.Writable })
	isAtRisk := r.Role.restores() && exposed >= 0 && !all.confirmed
	if refusal == nil && isAtRisk {
		refusal = &Refusal{Finding: "this machine has its own etcd member: " + r.Members[exposed].Description, OnMemberHost: true}
	}
	if refusal == nil {
		return nil
	}
	refusal.Role = r.Role
	return refusal.err()
}

// reviewCommand judges one command of a script. all describes the whole script.
func (r Rule) reviewCommand(c command, all program) *Refusal {
	if len(c.args) > 0 && !c.sudo && slices.Contains(all.functions, c.args[0]) { // it may replace the tool of that name
		c.args = append([]string{"function"}, c.args[1:]...)
	}
	if all.setsEndpoints || r.Role == Verify {
		c.env = append([]string{endpointsVariable + "=" + unknown}, c.env...)
	}
	hasPath := len(c.args) > 0 && strings.HasPrefix(c.args[0], "/")
	if refusal := r.check(c, c.hidden || hasPath && !c.sudo); refusal != nil || r.Confirmed {
		return refusal
	}
	if name := hostMention(c); name != "" && !all.adapted && r.Role != Verify {
		return &Refusal{Finding: "mentions " + name + ", and no DRILL_* variable is used"}
	}
	return nil
}

// clientPort matches etcd's default client port, but not a longer port that starts with it.
var clientPort = regexp.MustCompile(`(^|[:=])2379($|[^\w$.` + unknown + `-])`)

// hostMention returns the tool, path or port of a real host that a command refers to, or "".
func hostMention(c command) string {
	words := c.localWords()
	switch {
	case reachOf(c) == uploads && !slices.Contains([]string{"scp", "sftp", "rsync"}, c.tool()):
		return c.tool()
	case c.tool() == "etcd-drill" && len(c.args) > 1 && c.args[1] == "restore": // it finds the local member by itself
		return "etcd-drill restore"
	case slices.ContainsFunc(words, clientPort.MatchString):
		return "port 2379"
	}
	return usualDir(words)
}

// IsConfirmed reports whether one of a command's scripts has the comment. A stand-in cannot tell which of them has called it.
func IsConfirmed(argv []string) bool {
	return slices.ContainsFunc(readCommand(argv), func(s source) bool { return s.confirmed })
}
