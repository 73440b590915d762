package userscript

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// scriptWord is a word of a script, without its quotes.
type scriptWord struct {
	text     string
	line     int
	assigned bool // the word follows an equals sign
}

// simpleCommand holds the words between two of the shell's control operators. Quotes do not hide an operator, because quoted text is often
// a command for a different shell. The split is only approximate, so that it also works for Python and YAML.
type simpleCommand struct {
	words    []scriptWord
	captured bool // the output goes to a pipe, a file or a command substitution
}

// stringPrefix matches the start of a Python string such as f"/var/lib/etcd/{name}".
var stringPrefix = regexp.MustCompile(`\b[frb](["']/)`)

// splitCommands splits code that starts at the given line. A command substitution is a separate command, and becomes $_ in the outer one.
func splitCommands(code string, line int) []simpleCommand {
	if strings.Contains(code, `"/`) || strings.Contains(code, `'/`) {
		code = stringPrefix.ReplaceAllString(code, "$1")
	}
	s := splitter{line: line}
	for i := 0; i < len(code); i++ {
		switch c, rest := code[i], code[i:]; {
		case strings.HasPrefix(rest, "$("):
			s.beginSubstitution(')')
			i++
		case len(s.outer) > 0 && c == s.outer[len(s.outer)-1].end:
			s.endSubstitution()
		case c == '`':
			s.beginSubstitution('`')
		case strings.HasPrefix(rest, "||"):
			s.endCommand(false)
			i++
		case c == ';', c == '|', c == '&' && (i == 0 || code[i-1] != '>'):
			s.endCommand(c == '|')
		case c == '>':
			s.endWord()
			s.command.words = append(s.command.words, scriptWord{text: ">", line: s.line})
			s.command.captured = true
		case strings.IndexByte(" \t\r\n,()[]<=", c) >= 0:
			s.endWord()
			s.assigned = c == '='
			if c == '\n' {
				s.line++
			}
		case c != '"' && c != '\'' && c != '\\':
			s.word = append(s.word, c)
		}
	}
	for len(s.outer) > 0 {
		s.endSubstitution()
	}
	s.endCommand(false)
	return s.done
}

// splitter is the state of splitCommands.
type splitter struct {
	partialCommand
	line  int
	outer []partialCommand // the commands that contain the current substitution
	done  []simpleCommand
}

// partialCommand is a command that is being read.
type partialCommand struct {
	command  simpleCommand
	word     []byte
	assigned bool
	end      byte // for an outer command, the character that ends its substitution
}

func (s *splitter) endWord() {
	if len(s.word) > 0 {
		s.command.words = append(s.command.words, scriptWord{text: string(s.word), line: s.line, assigned: s.assigned})
	}
	s.word = s.word[:0]
}

func (s *splitter) endCommand(piped bool) {
	s.endWord()
	s.command.captured = s.command.captured || piped || len(s.outer) > 0
	s.done = append(s.done, s.command)
	s.partialCommand = partialCommand{}
}

func (s *splitter) beginSubstitution(end byte) {
	s.word = append(s.word, "$_"...)
	s.end = end
	s.outer = append(s.outer, s.partialCommand)
	s.partialCommand = partialCommand{}
}

func (s *splitter) endSubstitution() {
	s.endCommand(false)
	s.partialCommand = s.outer[len(s.outer)-1]
	s.outer = s.outer[:len(s.outer)-1]
}

// isProgram reports whether a word is one of the names, alone or in a directory of binaries.
func isProgram(word string, names ...string) bool {
	dir, name := filepath.Split(word)
	return slices.Contains(names, name) && (dir == "" || strings.HasSuffix(dir, "bin/"))
}

// readsFiles matches the arguments of a remote command that prints or lists a backup.
var readsFiles = regexp.MustCompile(` (cat|zcat|gzip|base64|ls|get|tar( -C \S+)? -?[a-z]*c[a-z]*) `)

// withoutFetch returns the command without the words that only fetch a backup from a different host or a container. The local destination
// remains.
func (c simpleCommand) withoutFetch() simpleCommand {
	start := slices.IndexFunc(c.words, func(w scriptWord) bool { return isProgram(w.text, "ssh", "kubectl", "docker", "scp", "rsync") })
	if start < 0 {
		return c
	}
	end := start
	var arguments strings.Builder
	arguments.WriteString(" ")
	for ; end < len(c.words) && c.words[end].text != ">"; end++ {
		arguments.WriteString(c.words[end].text + " ")
	}
	switch tool := c.words[start].text; {
	case isProgram(tool, "scp", "rsync"), !isProgram(tool, "ssh") && strings.Contains(arguments.String(), " cp "):
		for end--; end > start && (strings.HasPrefix(c.words[end].text, "-") || c.words[end].text == "2"); { // a flag, or 2>
			end--
		}
		if isUpload := strings.Contains(c.words[end].text, ":"); isUpload || !strings.ContainsAny(arguments.String(), ":$") {
			return c
		}
	case strings.Contains(arguments.String(), " snapshot save "), c.captured && readsFiles.MatchString(arguments.String()):
	default:
		return c
	}
	c.words = slices.Concat(c.words[:start], c.words[end:])
	return c
}

func isHostTool(word string) bool {
	return isProgram(word, "systemctl", "ssh", "kubectl", "crictl", "docker")
}

// remotePath matches an argument such as HOST:/dir or ${host}:dir, but not ${NAME:-/dir}.
var remotePath = regexp.MustCompile(`^([^/{]|\{\w+\})+:`)

// toolName returns the name of the tool at index i if it controls real hosts or uploads to them, and otherwise "".
func (c simpleCommand) toolName(i int) string {
	word := c.words[i].text
	isRemote := func(w scriptWord) bool { return remotePath.MatchString(w.text) }
	if !c.onlyPrints() && (isHostTool(word) || isProgram(word, "scp", "rsync") && slices.ContainsFunc(c.words[i:], isRemote)) {
		return filepath.Base(word)
	}
	return ""
}

// onlyPrints reports whether the command prints a message that no other command reads.
func (c simpleCommand) onlyPrints() bool {
	return isProgram(c.words[0].text, "echo", "printf") && (!c.captured || c.words[len(c.words)-1].text == "&2")
}

// clientPort matches etcd's default client port, but not a longer port that starts with it.
var clientPort = regexp.MustCompile(`(^|:|:-)2379($|[^\w$.-])`)

// hostName returns the tool, path or port of a real host that the word at index i refers to, or "".
func (c simpleCommand) hostName(i int) string {
	word := c.words[i].text
	switch {
	case isHostTool(word):
		return filepath.Base(word)
	case isProgram(word, "etcd-drill") && i+1 < len(c.words) && c.words[i+1].text == "restore": // it finds the local member by itself
		return "etcd-drill restore"
	case strings.Contains(word, "2379") && clientPort.MatchString(word):
		return "port 2379"
	}
	for _, path := range pathsIn(word) {
		for _, dir := range []string{"/var/lib/etcd", "/etc/kubernetes"} {
			if isWithin(dir, path) {
				return dir
			}
		}
	}
	return ""
}

// absolutePath matches the literal start of an absolute path: a whole word, or a part as in HOST:/dir, ${NAME:-/dir} and {/a,/b}.
var absolutePath = regexp.MustCompile(`(?:^|[:{@]|:-)(/[^:{}*?$]*)`)

// pathsIn returns the absolute paths in a word, each up to its first variable or wildcard.
func pathsIn(word string) (paths []string) {
	if !strings.Contains(word, "/") {
		return nil
	}
	for _, match := range absolutePath.FindAllStringSubmatch(word, -1) {
		paths = append(paths, filepath.Clean(match[1]))
	}
	return paths
}

// ownMembers recognizes the units and paths of this machine's members.
type ownMembers struct {
	members []node.Installed
	paths   []memberPath
}

// memberPath is a directory that holds a member's data or manifest.
type memberPath struct {
	name     string
	resolved string // without symbolic links
	isParent bool   // the directory may also hold unrelated files, so a path below it does not match
	member   node.Installed
}

func newOwnMembers(members []node.Installed) ownMembers {
	own := ownMembers{members: members}
	for _, m := range members {
		add := func(dir string, isParent bool) {
			own.paths = append(own.paths, memberPath{name: dir, resolved: resolveLinks(dir), isParent: isParent, member: m})
		}
		if m.Manifest != "" {
			add(m.Manifest, false)
			add(filepath.Dir(m.Manifest), true)
		}
		for _, dir := range []string{m.DataDir, m.WALDir} {
			if dir == "" {
				continue
			}
			add(dir, false)
			// Debian's data is in /var/lib/etcd/default, but runbooks remove /var/lib/etcd.
			for dir = filepath.Dir(dir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
				if strings.Contains(filepath.Base(dir), "etcd") || strings.HasPrefix(dir, "/var/lib/") {
					add(dir, true)
				}
			}
		}
	}
	return own
}

// findPath returns the member's path that a word refers to, or "".
func (o ownMembers) findPath(word string, followLinks bool) (string, node.Installed) {
	if len(o.paths) == 0 {
		return "", node.Installed{}
	}
	for _, path := range pathsIn(word) {
		if followLinks {
			path = resolveLinks(path)
		}
		for _, own := range o.paths {
			matches := func(dir string) bool { return path == dir || !own.isParent && strings.HasPrefix(path, dir+"/") }
			if matches(own.name) || matches(own.resolved) {
				return own.name, own.member
			}
		}
	}
	return "", node.Installed{}
}

// findUnit returns the member's unit that a word is the name of, or a pattern for, or "".
func (o ownMembers) findUnit(word string) (string, node.Installed) {
	name := strings.TrimSuffix(strings.Trim(word[strings.LastIndex(word, "/")+1:], "{}"), ".service")
	for _, m := range o.members {
		unit := strings.TrimSuffix(m.Unit, ".service")
		template, _, isInstance := strings.Cut(unit, "@")
		prefix, isPattern := strings.CutSuffix(name, "*")
		matchesPattern := isPattern && strings.Contains(prefix, "etcd") && strings.HasPrefix(unit, prefix)
		if unit != "" && (name == unit || matchesPattern || isInstance && strings.HasPrefix(name, template+"@$")) {
			return m.Unit, m
		}
	}
	return "", node.Installed{}
}

// maxPathDepth limits the work for a word that only looks like a path, such as encoded data.
const maxPathDepth = 32

// resolveLinks resolves the symbolic links in the part of a clean absolute path that exists.
func resolveLinks(path string) string {
	if path == filepath.Dir(path) || strings.Count(path, "/") > maxPathDepth {
		return path
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return filepath.Join(resolveLinks(filepath.Dir(path)), filepath.Base(path))
}
