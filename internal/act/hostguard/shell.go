package hostguard

import (
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// maxNesting limits the depth of code within code, as in sh -c "eval ...".
const maxNesting = 8

// program is what has been read from a file or a command line.
type program struct {
	commands  []command // without their launchers, and followed by the commands of the code that they run
	functions []string
	confirmed bool // a comment has the marker
	adapted   bool // the code mentions DRILL_
	// setsEndpoints means that the code mentions etcdctl's variable, so that a command without the flag may not use the default.
	setsEndpoints bool
}

// add adds a command, and those that it runs.
func (p *program) add(c command, depth int) {
	c = c.launched()
	p.commands = append(p.commands, c)
	if code := c.code(); code != "" && depth < maxNesting {
		p.addShell(code, c, depth+1)
	}
}

// addShell adds shell code. Unless depth is 0, outer is the command that runs it.
func (p *program) addShell(code string, outer command, depth int) {
	for _, variant := range []syntax.LangVariant{syntax.LangBash, syntax.LangPOSIX, syntax.LangZsh} {
		file, err := syntax.NewParser(syntax.KeepComments(true), syntax.Variant(variant)).Parse(strings.NewReader(code), "")
		if err == nil {
			shellReader{program: p, constants: constantsOf(file), outer: outer, depth: depth}.read(file)
			return
		}
	}
	if depth == 0 {
		p.addText(code)
	} else {
		p.add(command{args: []string{unknown}, values: tokens(code), line: outer.line, sudo: outer.sudo}, depth)
	}
}

// comment matches the comment at the end of a line in most languages.
var comment = regexp.MustCompile(`(^|\s)(#|// ).*`)

// addText adds a file in a language other than shell. Its commands are left to the stand-ins, so only its paths and ports can count.
func (p *program) addText(text string) {
	for i, line := range strings.Split(text, "\n") {
		remark := comment.FindString(line)
		p.noteComment(remark)
		code := strings.TrimSuffix(line, remark)
		p.noteCode(code)
		words := tokens(code)
		if start := slices.IndexFunc(words, isHostTool); start >= 0 && reachOf(command{args: words[start:]}) == downloads {
			words = slices.Concat(words[:start], command{args: words[start:]}.localFiles())
		}
		p.commands = append(p.commands, command{values: words, line: i + 1})
	}
}

// tokens splits text at whitespace and at the punctuation around a literal.
func tokens(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'`,;()[]<>=|&", r) })
}

func (p *program) noteComment(text string) {
	p.confirmed = p.confirmed || strings.HasPrefix(strings.TrimLeft(text, "#/ \t"), allowMarker)
}

func (p *program) noteCode(text string) {
	p.adapted = p.adapted || strings.Contains(text, "DRILL_")
	p.setsEndpoints = p.setsEndpoints || strings.Contains(text, endpointsVariable)
}

// shellReader adds a syntax tree to a program.
type shellReader struct {
	*program
	constants constants
	outer     command
	depth     int
}

func (r shellReader) read(file *syntax.File) {
	for node := range syntax.Preorder(file) {
		switch node := node.(type) {
		case *syntax.Comment:
			if r.depth == 0 {
				r.noteComment(node.Text)
			}
		case *syntax.Lit:
			r.noteCode(node.Value)
		case *syntax.SglQuoted:
			r.noteCode(node.Value)
		case *syntax.FuncDecl:
			if node.Name != nil {
				r.functions = append(r.functions, node.Name.Value)
			}
		case *syntax.Stmt:
			r.addStatement(node)
		case *syntax.Assign:
			r.addValues(node.Value)
		case *syntax.ArrayElem:
			r.addValues(node.Value)
		case *syntax.WordIter:
			r.addValues(node.Items...)
		case *syntax.ParamExp:
			if node.Exp != nil && node.Exp.Op != syntax.ErrorUnset && node.Exp.Op != syntax.ErrorUnsetOrNull { // those have a message
				r.addValues(node.Exp.Word)
			}
		}
	}
}

// commandAt returns an empty command at a node's line. Code within code has the line of its outer command.
func (r shellReader) commandAt(node syntax.Node) command {
	c := command{env: r.outer.env, sudo: r.outer.sudo, hidden: r.outer.hidden, line: r.outer.line}
	if r.depth == 0 {
		c.line = int(node.Pos().Line()) //nolint:gosec // the size of a file is limited
	}
	return c
}

// addValues adds words that a variable may get. Each may be a list, or a command for later.
func (r shellReader) addValues(words ...*syntax.Word) {
	for _, word := range words {
		if word != nil {
			c := r.commandAt(word)
			text := constants(nil).text(word)
			c.values = append(tokens(text), text)
			r.commands = append(r.commands, c)
		}
	}
}

func (r shellReader) addStatement(statement *syntax.Stmt) {
	c := r.commandAt(statement)
	if call, ok := statement.Cmd.(*syntax.CallExpr); ok {
		for _, word := range call.Args {
			c.args = append(c.args, r.constants.fields(word)...)
		}
		for _, assign := range call.Assigns {
			if assign.Name != nil {
				c.env = append(slices.Clip(c.env), assign.Name.Value+"="+r.constants.text(assign.Value))
			}
		}
	}
	for _, redirect := range statement.Redirs {
		target := r.constants.text(redirect.Word)
		switch redirect.Op {
		case syntax.Hdoc, syntax.DashHdoc:
			c.input = r.constants.text(redirect.Hdoc)
		case syntax.WordHdoc:
			c.input = target
		case syntax.DplIn, syntax.DplOut:
		default:
			c.values = append(c.values, target)
			c.writes = c.writes || redirect.Op != syntax.RdrIn && target != "/dev/null"
		}
	}
	r.add(c, r.depth)
}

// constants holds the variables that a script assigns only once, to a known value.
type constants map[string]string

func constantsOf(file *syntax.File) constants {
	values := constants{}
	assign := func(name string, value *syntax.Word) {
		if _, isRepeated := values[name]; isRepeated || value == nil {
			values[name] = unknown
		} else if values[name] = constants(nil).text(value); hasUnknown(values[name]) {
			values[name] = unknown
		}
	}
	for node := range syntax.Preorder(file) {
		switch node := node.(type) {
		case *syntax.Assign:
			if node.Name != nil && !node.Naked {
				assign(node.Name.Value, node.Value)
			}
		case *syntax.WordIter:
			assign(node.Name.Value, nil)
		}
	}
	return values
}

// fields returns the arguments that a word becomes. The shell splits a variable that is not quoted.
func (c constants) fields(word *syntax.Word) []string {
	if _, isVariable := word.Parts[0].(*syntax.ParamExp); isVariable && len(word.Parts) == 1 {
		return strings.Fields(c.text(word))
	}
	return []string{c.text(word)}
}

// These match a backslash with the character that it escapes, outside and inside double quotes.
var (
	escaped       = regexp.MustCompile(`\\(.)`)
	quotedEscaped = regexp.MustCompile("\\\\([$`\"\\\\])")
)

// text returns a word without its quotes. The word may be nil.
func (c constants) text(word *syntax.Word) string {
	if word == nil {
		return ""
	}
	return c.join(word.Parts, escaped)
}

func (c constants) join(parts []syntax.WordPart, escape *regexp.Regexp) string {
	var text strings.Builder
	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			text.WriteString(escape.ReplaceAllString(part.Value, "$1"))
		case *syntax.SglQuoted:
			text.WriteString(part.Value)
		case *syntax.DblQuoted:
			text.WriteString(c.join(part.Parts, quotedEscaped))
		case *syntax.ParamExp:
			text.WriteString(c.expand(part))
		default:
			text.WriteString(unknown)
		}
	}
	return text.String()
}

// expand returns the value of a constant. It also returns a default that is the absolute path of a tool, which no stand-in would see.
func (c constants) expand(p *syntax.ParamExp) string {
	if p.Exp != nil && (p.Exp.Op == syntax.DefaultUnset || p.Exp.Op == syntax.DefaultUnsetOrNull) {
		if path := c.text(p.Exp.Word); strings.HasPrefix(path, "/") && isGuarded(path) {
			return path
		}
	}
	if p.Param == nil {
		return unknown
	}
	isPlain := p.Short || p.End().Offset()-p.Pos().Offset() == uint(len("${}")+len(p.Param.Value))
	if value, found := c[p.Param.Value]; found && isPlain {
		return value
	}
	return unknown
}
