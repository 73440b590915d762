package userscript

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

const (
	// maxScannedLine is the length at which a line, including its continuations, is scanned in pieces.
	maxScannedLine = 64 << 10
	// maxLookups limits the words of a file that are looked up on disk, to find scripts and symbolic links. Later words are only compared.
	maxLookups = 10_000
)

// mention is a word in a script that refers to a real host.
type mention struct {
	file string // empty for the command line
	line int
	// word is the name that matched. It is never taken from the script.
	word   string
	member node.Installed // set if the word refers to a member of this machine
}

// String says where the word is, as a sentence without a period.
func (m mention) String() string {
	if m.file == "" {
		return "the command line mentions " + shell.Escape(m.word)
	}
	return fmt.Sprintf("line %d of %s mentions %s", m.line, shell.Path(m.file), shell.Escape(m.word))
}

// scan holds what has been found in a file or a command line. It keeps the first mention of each kind.
type scan struct {
	file    string
	own     ownMembers
	lookups int

	allowed bool     // a comment has the marker
	adapted bool     // the code mentions DRILL_
	scripts []string // the scripts that the code refers to
	host    mention  // a tool, a path or the port of any real host
	tool    mention  // a tool that controls real hosts
	sudo    bool     // the code can gain root's permissions
	member  mention  // a unit or a path of one of this machine's members
	// unitValue is a member's unit as the value of a variable or a YAML key. It counts only if controlsVariableUnit is set.
	unitValue            mention
	controlsVariableUnit bool
}

// scanFile scans a file up to its first line with a NUL byte, which skips a binary and the payload of a self-extracting script. What
// cannot be read is skipped too, because the script could not read it either.
func scanFile(path string, own ownMembers) *scan {
	s := &scan{file: path, own: own}
	file, err := os.Open(path)
	if err != nil {
		return s
	}
	defer file.Close() //nolint:errcheck // read-only
	reader := bufio.NewReaderSize(file, maxScannedLine)
	var code strings.Builder // of the current line and those that it continues
	first := 1
	inComment := false // the previous piece of this line has ended in a comment
	for number := 1; ; {
		line, err := reader.ReadSlice('\n')
		isPiece := errors.Is(err, bufio.ErrBufferFull)
		if bytes.IndexByte(line, 0) >= 0 {
			break
		}
		text, comment := cutComment(strings.TrimRight(string(line), "\r\n"))
		if inComment {
			text = ""
		}
		inComment = isPiece && (inComment || comment != "")
		s.allowed = s.allowed || strings.HasPrefix(strings.TrimLeft(comment, "#/ \t"), allowMarker)
		text, continues := strings.CutSuffix(text, `\`)
		code.WriteString(text)
		if !isPiece {
			code.WriteString("\n")
			number++
		}
		if !continues && !isPiece || code.Len() > maxScannedLine {
			s.addLine(code.String(), first)
			code.Reset()
			first = number
		}
		if err != nil && !isPiece {
			break
		}
	}
	s.addLine(code.String(), first)
	return s
}

// cutComment splits a line at the start of its comment. As in a shell, a # starts a comment only outside quotes and at the start of a
// word. A line that starts with // is a comment too.
func cutComment(line string) (code, comment string) {
	if strings.HasPrefix(strings.TrimSpace(line), "// ") {
		return "", line
	}
	var quote byte
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && quote != '\'':
			i++
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '"' || c == '\'':
			quote = c
		case c == '#' && (i == 0 || strings.IndexByte(" \t;&", line[i-1]) >= 0):
			return line[:i], line[i:]
		}
	}
	return line, ""
}

// addLine scans a line of code, which starts at the given line number and may contain the line breaks of its continuations.
func (s *scan) addLine(code string, number int) {
	s.adapted = s.adapted || strings.Contains(code, "DRILL_")
	for _, c := range splitCommands(code, number) {
		for _, w := range c.words {
			if mayBePath := strings.Contains(w.text, "/") || hasScriptExtension(w.text); mayBePath && s.lookups < maxLookups {
				s.lookups++
				s.addScript(w.text)
			}
		}
		c = c.withoutFetch()
		s.addUnits(c)
		for i, w := range c.words {
			if name := c.hostName(i); name != "" {
				s.note(&s.host, mention{line: w.line, word: name})
			}
			if name := c.toolName(i); name != "" {
				s.note(&s.tool, mention{line: w.line, word: name})
			}
			s.sudo = s.sudo || isProgram(w.text, "sudo", "doas") && !c.onlyPrints()
			if path, member := s.own.findPath(w.text, s.lookups < maxLookups); path != "" {
				s.note(&s.member, mention{line: w.line, word: path, member: member})
			}
		}
	}
}

// note sets first to m, unless it is already set.
func (s *scan) note(first *mention, m mention) {
	m.file = s.file
	*first = cmp.Or(*first, m)
}

// memberMention returns a mention of one of this machine's members, or the zero value.
func (s *scan) memberMention() mention {
	if s.controlsVariableUnit {
		return cmp.Or(s.member, s.unitValue)
	}
	return s.member
}

// addUnits notes the units of this machine's members in a command. Their usual name, etcd, counts only where it cannot mean the binary.
func (s *scan) addUnits(c simpleCommand) {
	controls := false // an earlier word controls units
	for i, w := range c.words {
		isAnsibleModule := strings.HasSuffix(w.text, ":") && ansibleService.MatchString(w.text)
		isVariable := controls && strings.Contains(w.text, "$")
		s.controlsVariableUnit = s.controlsVariableUnit || isAnsibleModule || isVariable
		if unit, member := s.own.findUnit(w.text); unit != "" {
			m := mention{line: w.line, word: unit, member: member}
			switch {
			case controls, strings.HasSuffix(w.text, ".service"), strings.HasPrefix(w.text, "/etc/init.d/"):
				s.note(&s.member, m)
			case w.assigned, i > 0 && slices.Contains([]string{"name:", "in"}, c.words[i-1].text):
				s.note(&s.unitValue, m)
			}
		}
		isService := isProgram(w.text, "service") && (i == 0 || c.words[i-1].text == "sudo") // elsewhere, it is an ordinary word
		controls = controls || isProgram(w.text, "systemctl") || isService || isAnsibleModule
	}
}

var (
	// ansibleService matches the key of an Ansible task that controls a unit.
	ansibleService = regexp.MustCompile(`^(ansible\.builtin\.)?(systemd|systemd_service|service):$`)
	// variableDir matches a directory that only the shell knows, at the start of a path.
	variableDir = regexp.MustCompile(`^(\$\{[^}]*\}|\$\w+)/`)
)

// addScript notes the script that a word refers to, if any. A relative path, or one that starts with a variable, may refer to the current
// directory or to that of the file.
func (s *scan) addScript(word string) {
	if s.file == "" || len(s.scripts) >= maxScripts {
		return
	}
	word = variableDir.ReplaceAllString(word, "")
	paths := []string{word}
	if !filepath.IsAbs(word) {
		paths[0], _ = filepath.Abs(word) // an empty path is no script
		paths = append(paths, filepath.Join(filepath.Dir(s.file), word))
		if target, err := filepath.EvalSymlinks(s.file); err == nil {
			paths = append(paths, filepath.Join(filepath.Dir(target), word))
		}
	}
	for _, path := range paths {
		if !slices.Contains(s.scripts, path) && isScript(path) {
			s.scripts = append(s.scripts, path)
		}
	}
}
