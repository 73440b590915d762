package hostguard

import (
	"maps"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// variables expands the words of a script, as far as that is possible before it runs.
type variables struct {
	values map[string]string
	// assumesTools means that whatever may expand to a guarded tool does.
	assumesTools bool
}

// variablesOf returns two readings of a script. The constants are the variables that it assigns only once, to a known value. The guesses
// also have the tools, which are the variables that may hold a guarded tool. It adds the script's own to those.
func variablesOf(file *syntax.File, tools map[string]string) (constants, guesses variables) {
	constants = variables{values: map[string]string{}}
	guesses = variables{values: map[string]string{}, assumesTools: true}
	locals := variables{values: map[string]string{}}
	assign := func(name string, words ...*syntax.Word) {
		value := unknown
		if len(words) == 1 && words[0] != nil {
			value = vague(locals.text(words[0]))
		}
		if earlier, isRepeated := constants.values[name]; isRepeated && (earlier != unknownLocal || value != unknownLocal) {
			value = unknown
		}
		constants.values[name] = value
		if locals.values[name] = unknown; value == unknownLocal {
			locals.values[name] = value
		}
		if command := guesses.commandIn(words); command != "" && tools[name] == "" {
			tools[name] = command
		}
	}
	for node := range syntax.Preorder(file) {
		switch node := node.(type) {
		case *syntax.Assign:
			if node.Name != nil && !node.Naked {
				words := []*syntax.Word{node.Value}
				if node.Array != nil && len(node.Array.Elems) > 0 {
					words = append(words, node.Array.Elems[0].Value)
				}
				assign(node.Name.Value, words...)
			}
		case *syntax.WordIter:
			assign(node.Name.Value, append([]*syntax.Word{nil}, node.Items...)...)
		}
	}
	maps.Copy(guesses.values, constants.values)
	maps.Copy(guesses.values, tools)
	return constants, guesses
}

// vague replaces a value that is partly unknown with a placeholder, because its words cannot be told apart.
func vague(value string) string {
	switch {
	case !hasUnknown(value):
		return value
	case !remotePath.MatchString(value) && (strings.HasPrefix(value, unknownLocal) || !unknownHost.MatchString(value)) &&
		!strings.ContainsAny(value, " \t\n") && !strings.HasPrefix(value, "-"):
		return unknownLocal
	}
	return unknown
}

// commandIn returns the first of the words that starts with a guarded tool, or "".
func (v variables) commandIn(words []*syntax.Word) string {
	for _, word := range words {
		text := v.text(word)
		if fields := strings.Fields(text); len(fields) > 0 && isGuardedName(command{args: fields}.launched().tool()) {
			return text
		}
	}
	return ""
}

// fields returns the arguments that a word becomes. The shell splits a variable that is not quoted.
func (v variables) fields(word *syntax.Word) []string {
	if _, isVariable := word.Parts[0].(*syntax.ParamExp); isVariable && len(word.Parts) == 1 {
		return strings.Fields(v.text(word))
	}
	return []string{v.text(word)}
}

// These match a backslash with the character that it escapes, outside and inside double quotes.
var (
	escaped       = regexp.MustCompile(`\\(.)`)
	quotedEscaped = regexp.MustCompile("\\\\([$`\"\\\\])")
)

// text returns a word without its quotes. The word may be nil.
func (v variables) text(word *syntax.Word) string {
	if word == nil {
		return ""
	}
	return v.join(word.Parts, escaped)
}

func (v variables) join(parts []syntax.WordPart, escape *regexp.Regexp) string {
	var text strings.Builder
	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			text.WriteString(escape.ReplaceAllString(part.Value, "$1"))
		case *syntax.SglQuoted:
			text.WriteString(part.Value)
		case *syntax.DblQuoted:
			text.WriteString(v.join(part.Parts, quotedEscaped))
		case *syntax.ParamExp:
			text.WriteString(v.expand(part))
		case *syntax.CmdSubst:
			text.WriteString(v.substitute(part))
		default:
			text.WriteString(unknown)
		}
	}
	return text.String()
}

// substitute returns what is known about the output of a command.
func (v variables) substitute(s *syntax.CmdSubst) string {
	if len(s.Stmts) == 0 {
		return unknown
	}
	call, isCall := s.Stmts[0].Cmd.(*syntax.CallExpr)
	if !isCall || len(call.Args) == 0 {
		return unknown
	}
	if call.Args[0].Lit() == "mktemp" {
		return unknownLocal
	}
	if last := call.Args[len(call.Args)-1].Lit(); v.assumesTools && len(call.Args) > 1 && isGuarded(last) { // as in command -v ssh
		return last
	}
	return unknown
}

func (v variables) expand(p *syntax.ParamExp) string {
	if p.Param == nil {
		return unknown
	}
	name := p.Param.Value
	isPlain := p.Short || p.End().Offset()-p.Pos().Offset() == uint(len("${}")+len(name))
	value, isAssigned := v.values[name]
	if p.Exp != nil && v.assumesTools {
		if fallback := v.commandIn([]*syntax.Word{p.Exp.Word}); fallback != "" {
			return fallback
		}
	}
	switch {
	case name == "PATH" && isPlain:
		return inheritedPath
	case isAssigned && (isPlain || v.assumesTools && p.Index != nil):
		return value
	case strings.HasPrefix(name, "DRILL_") && !isAssigned && !p.Excl: // the test's variables do not refer to a different host
		return unknownLocal
	}
	return unknown
}
