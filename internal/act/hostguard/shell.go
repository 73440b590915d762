package hostguard

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// addShell adds shell code that outer runs. It is a file if depth is 0.
func (p *program) addShell(code string, outer command, depth int) {
	file := parseShell(code)
	if file == nil {
		p.addUnparsed(code, outer, depth)
		return
	}
	r := shellReader{program: p, outer: outer, depth: depth, piped: map[*syntax.Stmt]string{}}
	if p.tools == nil {
		p.tools = map[string]string{}
	}
	r.constants, r.guesses = variablesOf(file, p.tools)
	r.read(file)
}

// parseShell returns the syntax tree of shell code, or nil. Unlike a shell, the parser accepts only UTF-8.
func parseShell(code string) *syntax.File {
	code = strings.ToValidUTF8(code, unknown)
	for _, variant := range []syntax.LangVariant{syntax.LangBash, syntax.LangPOSIX, syntax.LangZsh} {
		if file, err := syntax.NewParser(syntax.KeepComments(true), syntax.Variant(variant)).Parse(strings.NewReader(code), ""); err == nil {
			return file
		}
	}
	return nil
}

// shellReader adds a syntax tree to a program.
type shellReader struct {
	*program
	constants, guesses variables
	piped              map[*syntax.Stmt]string // the words of the commands before a statement in its pipeline
	outer              command
	depth              int
}

func (r shellReader) read(file *syntax.File) {
	for node := range syntax.Preorder(file) {
		switch node := node.(type) {
		case *syntax.Comment:
			if r.depth == 0 {
				r.permit.addComment(node.Text)
			}
		case *syntax.Lit:
			r.noteCode(node.Value)
		case *syntax.SglQuoted:
			r.noteCode(node.Value)
		case *syntax.FuncDecl:
			if node.Name != nil {
				r.functions = append(r.functions, node.Name.Value)
			}
		case *syntax.BinaryCmd:
			if node.Op == syntax.Pipe || node.Op == syntax.PipeAll {
				r.piped[node.Y] = r.output(node.X)
			}
		case *syntax.Stmt:
			r.addStatement(node)
		case *syntax.Assign:
			r.addAssignment(node)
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

// output returns the words that the start of a pipeline may print, with a line for each of its commands.
func (r shellReader) output(statement *syntax.Stmt) string {
	var text strings.Builder
	for node := range syntax.Preorder(statement) {
		if statement, ok := node.(*syntax.Stmt); ok {
			if c := r.commandOf(statement, r.constants).launched(); len(c.args) > 0 && !isGuardedName(c.tool()) {
				text.WriteString(strings.Join(slices.Concat(c.args[1:], c.values), " ") + "\n" + c.input + "\n")
			}
		}
	}
	return text.String()
}

// commandAt returns an empty command at a node's line. Code within code has the line of its outer command.
func (r shellReader) commandAt(node syntax.Node) command {
	c := command{lineage: r.outer.lineage, line: r.outer.line, isGuess: r.outer.isGuess}
	if r.depth == 0 {
		c.line = int(node.Pos().Line()) //nolint:gosec // the size of a file is limited
	}
	if endpoints, isAssigned := r.constants.values[endpointsVariable]; isAssigned {
		c.env = append(slices.Clip(c.env), endpointsVariable+"="+endpoints)
	}
	return c
}

func (r shellReader) addAssignment(assign *syntax.Assign) {
	r.addValues(assign.Value)
	value, isPath := r.constants.text(assign.Value), assign.Name != nil && assign.Name.Value == "PATH" && !assign.Naked
	if assign.Name == nil { // as in export "PATH=/bin"
		value, isPath = strings.CutPrefix(value, "PATH=")
		if strings.HasPrefix(value, unknown) && !isPath { // as in export $(xargs <settings)
			r.noteComputed("sets computed variables", r.commandAt(assign).line)
		}
	}
	if isPath && assign.Append {
		value = inheritedPath + value
	}
	if isPath {
		r.notePath(value, r.commandAt(assign).line)
	}
}

// addValues adds words that a variable may get. Each may be a list, or a command for later.
func (r shellReader) addValues(words ...*syntax.Word) {
	for _, word := range words {
		if word != nil {
			c := r.commandAt(word)
			text := variables{}.text(word)
			c.values = append(tokens(text), text)
			r.commands = append(r.commands, c)
		}
	}
}

func (r shellReader) addStatement(statement *syntax.Stmt) {
	c := r.commandOf(statement, r.constants)
	r.add(c, r.depth)
	if hasUnknown(c.launched().tool()) {
		guess := r.commandOf(statement, r.guesses)
		guess.isGuess = true
		r.add(guess, r.depth)
	}
}

func (r shellReader) commandOf(statement *syntax.Stmt, v variables) command {
	c := r.commandAt(statement)
	c.piped = r.piped[statement]
	if call, ok := statement.Cmd.(*syntax.CallExpr); ok {
		for _, word := range call.Args {
			c.args = append(c.args, v.fields(word)...)
		}
		for _, assign := range call.Assigns {
			if assign.Name != nil {
				c.env = append(slices.Clip(c.env), assign.Name.Value+"="+v.text(assign.Value))
			}
		}
	}
	for _, redirect := range statement.Redirs {
		target := v.text(redirect.Word)
		switch redirect.Op {
		case syntax.Hdoc, syntax.DashHdoc:
			c.input = v.text(redirect.Hdoc)
			c.hasInput = true
		case syntax.WordHdoc:
			c.input = target
			c.hasInput = true
		case syntax.DplIn, syntax.DplOut:
			c.writes = c.writes || redirect.Op == syntax.DplOut && strings.Trim(target, "0123456789-") != "" // bash's >&FILE
		default:
			c.values = append(c.values, target)
			c.writes = c.writes || redirect.Op != syntax.RdrIn && target != "/dev/null"
		}
	}
	return c
}
