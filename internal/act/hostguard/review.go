package hostguard

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Review reads a resolved command line, the text files in it, and the scripts that those refer to. It returns an error wrapping ErrRefused
// if the rule refuses a call that a stand-in may miss, or if a command refers to one of this machine's members. Unless there is a comment
// without names, it also refuses:
//
//   - A script that mentions a path or the port of a real host, if no file uses a DRILL_ variable. A --verify script needs none.
//   - A runbook or a restore command that can write to the data of one of this machine's members.
//   - A script that it cannot read completely.
//
// A comment in one of the command line's files applies to the whole command, and one in a different script only to that script.
func (r Rule) Review(argv []string) error {
	if len(argv) == 0 {
		return nil
	}
	all := combine(readCommand(argv))
	all.adapted = all.adapted || r.Role == Verify
	refusal := r.review(all)
	exposed := slices.IndexFunc(r.Members, func(m Member) bool { return m.Writable })
	isAtRisk := r.Role.restores() && exposed >= 0 && !all.permit.General
	if refusal == nil && isAtRisk {
		refusal = &Refusal{Finding: "this machine has its own etcd member: " + r.Members[exposed].Description, OnMemberHost: true}
	}
	if refusal == nil {
		return nil
	}
	refusal.Role = r.Role
	return refusal.err()
}

// script is a command with all its files. Its program has what holds for all of them, and no commands.
type script struct {
	program
	sources []source
	// standInPermit is what the stand-ins let pass.
	standInPermit Permit
	// runsUnknown means that a command's program is computed, as in a function that retries its arguments.
	runsUnknown bool
}

func combine(sources []source) script {
	all := script{sources: sources}
	for _, s := range sources {
		all.functions = append(all.functions, s.functions...)
		all.paths = append(all.paths, s.paths...)
		all.adapted = all.adapted || s.adapted && s.path != ""
		all.setsEndpoints = all.setsEndpoints || s.setsEndpoints
		all.runsUnknown = all.runsUnknown || s.runsUnknown()
		all.standInPermit = all.standInPermit.and(s.permit)
		if s.isDirect {
			all.permit = all.permit.and(s.permit)
		}
		if s.detour != "" {
			all.noteDetour(placeOf(s.path, s.detourLine)+" "+s.detour, 0)
		}
	}
	return all
}

// review returns the refusal that no comment can lift, or else the first one, or nil.
func (r Rule) review(all script) *Refusal {
	var unconditional, first *Refusal
	given := r.Permit.and(all.permit)
	for _, s := range all.sources {
		r.Permit = given.and(s.permit)
		if s.obstacle != "" && !r.Permit.General {
			first = cmp.Or(first, &Refusal{Place: placeOf(s.path, 0), Finding: s.obstacle})
		}
		for _, c := range s.commands {
			refusal := r.reviewCommand(c, s, all)
			if refusal == nil {
				continue
			}
			refusal.Place = placeOf(s.path, c.line)
			if refusal.Unconditional {
				unconditional = cmp.Or(unconditional, refusal)
			}
			first = cmp.Or(first, refusal)
		}
	}
	return cmp.Or(unconditional, first)
}

// reviewCommand judges one command of one of a script's files.
func (r Rule) reviewCommand(c command, s source, all script) *Refusal {
	if all.setsEndpoints || r.Role == Verify {
		c.env = append([]string{endpointsVariable + "=" + unknown}, c.env...)
	}
	paths := all.paths
	if s.isDirect && s.isText { // a different file of the command line, such as a wrapper for its interpreter, keeps the tools reachable
		paths = slices.Concat(s.paths, all.sources[len(all.sources)-1].paths)
	}
	isUnguardedProgram := c.isLaunched && (c.bypass != "" || c.escapes(paths))
	isFunction := slices.Contains(all.functions, c.program()) && !isUnguardedProgram
	if isFunction { // it may replace the tool of that name
		c.args = append([]string{"function"}, c.args[1:]...)
	}
	call := c
	if !isFunction || all.runsUnknown {
		call = c.inArguments()
	}
	if c.isMention || c.isGuess || s.isUnmarked {
		return r.reviewCall(call, paths, all)
	}
	refusal := cmp.Or(r.checkMembers(c), r.reviewCall(call, paths, all))
	mayMentionHosts := all.adapted || r.Permit.General
	if name := hostMention(c); refusal == nil && name != "" && !mayMentionHosts {
		return &Refusal{Finding: "mentions " + name + ", and no DRILL_* variable is used"}
	}
	return refusal
}

// inArguments returns the call that a program such as find or a function for retries may take from its arguments, or else c.
func (c command) inArguments() command {
	start := slices.IndexFunc(c.args, isGuarded)
	onlyLooks := c.prints() || slices.Contains([]string{":", "[", "test", "type", "which", "hash", "grep"}, c.tool())
	hasCall := start > 0 && start < len(c.args)-1
	if !hasCall || onlyLooks || isGuardedName(c.tool()) {
		return c
	}
	c.args = c.args[start:]
	if end := slices.IndexFunc(c.args, func(arg string) bool { return arg == ";" || arg == "+" }); end > 0 { // as after find's -exec
		c.args = c.args[:end]
	}
	c.isGuess = true
	return c.launched()
}

// reviewCall judges a command's tool, unless a stand-in is sure to do that.
func (r Rule) reviewCall(c command, paths searchPaths, all script) *Refusal {
	if !isGuardedName(c.tool()) {
		return r.checkSudo(c)
	}
	isFinal := c.escapes(paths) || all.standInPermit.allows(c.tool())
	if !isFinal && (c.isGuess || all.detour == "") {
		return nil
	}
	refusal := r.checkTool(c, isFinal)
	if refusal != nil {
		refusal.Detour = all.detour
	}
	return cmp.Or(refusal, r.checkSudo(c))
}

// escapes reports whether the command is known to run without a stand-in, or whether that depends on an unknown PATH.
func (c command) escapes(paths searchPaths) bool {
	if c.sudo != "" {
		return c.isUnseen || paths.hide(c.sudo)
	}
	return c.isUnseen || strings.Contains(c.program(), "/") || paths.hide(c.tool())
}

// clientPort matches etcd's default client port, but not a longer port that starts with it.
var clientPort = regexp.MustCompile(`(^|[:=])2379($|[^\w$.` + unknown + `-])`)

// hostMention returns the command, path or port of a real host that a command refers to, or "".
func hostMention(c command) string {
	words := c.localWords()
	switch {
	case c.tool() == "etcd-drill" && len(c.args) > 1 && c.args[1] == "restore": // it finds the local member by itself
		return "etcd-drill restore"
	case slices.ContainsFunc(words, clientPort.MatchString):
		return "port 2379"
	}
	return usualDir(words)
}
