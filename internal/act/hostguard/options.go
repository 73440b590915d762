package hostguard

import (
	"slices"
	"strings"
)

// optionSet lists options of a tool: its short options as letters, and its long options separated by spaces.
type optionSet struct{ short, long string }

func (s optionSet) contains(name string) bool {
	if len(name) == 1 {
		return strings.Contains(s.short, name)
	}
	return slices.Contains(strings.Fields(s.long), name)
}

// options maps the names of a command's options, without dashes, to their values. A switch has empty values.
type options map[string][]string

func (o options) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return len(o[name]) > 0 })
}

// values returns all values of the options.
func (o options) values(names ...string) (values []string) {
	for _, name := range names {
		values = append(values, o[name]...)
	}
	return values
}

// grammar describes a tool's options as far as the guard knows them.
type grammar struct{ valued, switches optionSet }

// valued returns a grammar that only knows which options take a value.
func valued(short, long string) grammar { return grammar{valued: optionSet{short, long}} }

// knows reports whether the grammar has each of the options.
func (g grammar) knows(found options) bool {
	for name := range found {
		if !g.valued.contains(name) && !g.switches.contains(name) {
			return false
		}
	}
	return true
}

// cut adds the options before the first operand to found, as getopt does, and returns the remaining arguments.
func (g grammar) cut(args []string, found options) (rest []string) {
	for len(args) > 0 && len(args[0]) > 1 && args[0][0] == '-' {
		option := args[0]
		if args = args[1:]; option == "--" {
			break
		}
		if name := g.read(option, found); name != "" && len(args) > 0 {
			found[name] = append(found[name], args[0])
			args = args[1:]
		}
	}
	return args
}

// read adds the options in one argument to found. It returns the name of the option whose value is the next argument, or "".
func (g grammar) read(option string, found options) string {
	if long, isLong := strings.CutPrefix(option, "--"); isLong {
		name, value, hasValue := strings.Cut(long, "=")
		if !hasValue && g.valued.contains(name) {
			return name
		}
		found[name] = append(found[name], value)
		return ""
	}
	for i := 1; i < len(option); i++ {
		name, value := option[i:i+1], option[i+1:]
		switch {
		case !g.valued.contains(name):
			found[name] = append(found[name], "")
		case value == "":
			return name
		default:
			found[name] = append(found[name], value)
			return ""
		}
	}
	return ""
}

// parse separates the options from the operands, for a tool that accepts options anywhere.
func (g grammar) parse(args []string) (found options, operands []string) {
	found = options{}
	for args = g.cut(args, found); len(args) > 0; args = g.cut(args[1:], found) {
		operands = append(operands, args[0])
	}
	return found, operands
}
