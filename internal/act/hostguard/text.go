package hostguard

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// comment matches the comment at the end of a line in most languages.
	comment = regexp.MustCompile(`(^|\s)(#|// ).*`)
	// pathAssignment matches PATH=, PATH := and "PATH": in most languages.
	pathAssignment = regexp.MustCompile(`\bPATH["']?[]}]?\s*([:+?]?=[^=]|:\s)`)
)

// addText adds a file in a language other than shell. Its commands are left to the stand-ins, unless those cannot see them, so mostly its
// paths and ports count. outer is the command that runs it.
func (p *program) addText(text string, outer command) {
	outer.isGuess = outer.bypass == ""
	for i, line := range strings.Split(text, "\n") {
		remark := comment.FindString(line)
		p.permit.addComment(remark)
		code := strings.TrimSuffix(line, remark)
		p.noteCode(code)
		outer.line = i + 1
		if pathAssignment.MatchString(code) {
			p.notePath(unknown, outer.line)
		}
		words := tokens(code)
		if start := slices.IndexFunc(words, isGuarded); start >= 0 && reachOf(command{args: words[start:]}) == downloads {
			words = slices.Concat(words[:start], command{args: words[start:]}.localFiles())
		}
		p.commands = append(p.commands, command{values: words, line: outer.line})
		p.addMentions(code, outer)
	}
}

// addUnparsed adds shell code that the parser rejects. A shell may run it nevertheless, at least up to that line.
func (p *program) addUnparsed(code string, outer command, depth int) {
	outer.bypass = "a syntax that the guard cannot parse"
	outer.isUnseen = true
	if depth == 0 {
		p.noteDetour("cannot be parsed", 0)
		p.addText(code, outer)
		return
	}
	p.commands = append(p.commands, command{lineage: outer.lineage, args: []string{unknown}, values: tokens(code), line: outer.line})
	p.addMentions(code, outer)
}

// tokens splits text at whitespace and at the punctuation around a literal.
func tokens(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`,;()[]<>=|&", r) })
}

// addMentions adds a call for each guarded tool in a text that outer runs, or may run.
func (p *program) addMentions(text string, outer command) {
	separate := strings.NewReplacer("\\\n", " ", `\n`, "\n", `\`, " ", ":-", " ", "${", "$", "{", " {", "}", " ")
	for line := range strings.Lines(separate.Replace(text)) {
		c := command{lineage: outer.lineage, line: outer.line, isLaunched: true, isMention: true, isGuess: outer.isGuess}
		words := tokens(line)
		for i, word := range words {
			if word = strings.TrimPrefix(word, "{"); !isGuarded(word) {
				continue
			}
			c.args = []string{word}
			switch c.tool() {
			case "sudo", "doas":
				c.isUnseen = c.isUnseen || strings.Contains(word, "/")
				continue
			case "etcdctl":
				c.args = append(c.args, etcdctlArguments(words[i+1:])...)
			}
			p.commands = append(p.commands, c)
		}
	}
}

// maxMentionedArguments keeps a long line of mentions from taking quadratic time.
const maxMentionedArguments = 100

// etcdctlArguments takes the words that follow a mention of etcdctl, and replaces those that look like a variable of some language.
func etcdctlArguments(words []string) []string {
	args := slices.Clone(words[:min(len(words), maxMentionedArguments)])
	for i, word := range args {
		if strings.ContainsAny(word, "${%") || i > 0 && words[i-1] == "--endpoints" && !strings.Contains(word, ":") {
			args[i] = unknown
		}
	}
	return args
}

// isGuarded reports whether a word is the name or the path of a guarded tool. A path such as /var/lib/docker is not.
func isGuarded(word string) bool {
	dir, name := filepath.Split(word)
	if !isGuardedName(name) {
		return false
	}
	if dir == "" || strings.HasSuffix(dir, "bin/") || strings.HasPrefix(dir, "$") {
		return true
	}
	_, err := exec.LookPath(word)
	return err == nil
}
