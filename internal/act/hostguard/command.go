package hostguard

import (
	"path/filepath"
	"slices"
	"strings"
)

// unknown takes the place of a part of a word that only the running shell knows, such as a variable.
const unknown = "\uFFFC"

func hasUnknown(word string) bool { return strings.Contains(word, unknown) }

// command is a simple command. It has no arguments if it only assigns or redirects.
type command struct {
	args   []string
	values []string // the words that are not arguments, such as assigned values and the files of redirections
	env    []string // the variables that the command is known to get
	input  string   // its standard input, if that is known
	line   int
	writes bool // its output is redirected to a file
	sudo   bool // it runs below sudo or doas
	hidden bool // that sudo has an absolute path, so no stand-in sees it
}

// tool returns the name of the command's program, if that is found in the PATH or in a directory of binaries.
func (c command) tool() string {
	if len(c.args) == 0 {
		return ""
	}
	if dir, name := filepath.Split(c.args[0]); dir == "" || strings.HasSuffix(dir, "bin/") {
		return name
	}
	return ""
}

// getenv returns the last value of one of the command's variables.
func (c command) getenv(name string) string {
	for _, variable := range slices.Backward(c.env) {
		if value, found := strings.CutPrefix(variable, name+"="); found {
			return value
		}
	}
	return ""
}

// valued lists the options of a tool that take a value: its short options as letters, and its long options separated by spaces.
type valued struct{ short, long string }

// options maps the names of a command's options, without dashes, to their values.
type options map[string]string

func (o options) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, found := o[name]
		return found
	})
}

// cut splits arguments at the first operand, as getopt does.
func (v valued) cut(args []string) (found options, rest []string) {
	found = options{}
	for len(args) > 0 && len(args[0]) > 1 && args[0][0] == '-' {
		option := args[0]
		if args = args[1:]; option == "--" {
			break
		}
		if name := v.read(option, found); name != "" && len(args) > 0 {
			found[name] = args[0]
			args = args[1:]
		}
	}
	return found, args
}

// read adds the options in one argument to found. It returns the name of the option whose value is the next argument, or "".
func (v valued) read(option string, found options) string {
	if long, isLong := strings.CutPrefix(option, "--"); isLong {
		name, value, hasValue := strings.Cut(long, "=")
		found[name] = value
		if !hasValue && slices.Contains(strings.Fields(v.long), name) {
			return name
		}
		return ""
	}
	for i := 1; i < len(option); i++ {
		name := option[i : i+1]
		found[name] = ""
		if !strings.Contains(v.short, name) {
			continue
		}
		if found[name] = option[i+1:]; found[name] == "" {
			return name
		}
		break
	}
	return ""
}

// operands returns the arguments that are not options, for a tool that accepts options anywhere.
func (v valued) operands(args []string) (operands []string) {
	for _, args = v.cut(args); len(args) > 0; _, args = v.cut(args[1:]) {
		operands = append(operands, args[0])
	}
	return operands
}

// launcher describes a program that runs the rest of its arguments as a command.
type launcher struct {
	valued
	operands int // the number of operands before that command
}

func launcherOf(tool string) (launcher, bool) {
	switch tool {
	case "sudo", "doas":
		return launcher{valued: valued{"CDghpRrTtUu", "chdir chroot group host prompt user"}}, true
	case "env":
		return launcher{valued: valued{"Cu", "chdir unset"}}, true
	case "command", "exec", "nohup", "setsid", "time":
		return launcher{valued: valued{short: "a"}}, true
	case "nice", "ionice":
		return launcher{valued: valued{"cn", "adjustment class classdata"}}, true
	case "runuser", "su":
		return launcher{valued: valued{"cGgsu", "command group shell user"}}, true
	case "sshpass":
		return launcher{valued: valued{short: "dfPp"}}, true
	case "xargs":
		return launcher{valued: valued{short: "adEILnPs"}}, true
	case "timeout":
		return launcher{valued: valued{"ks", "kill-after signal"}, operands: 1}, true
	case "flock":
		return launcher{valued: valued{"Ew", "timeout"}, operands: 1}, true
	}
	return launcher{}, false
}

// launched returns the command that a launcher such as sudo or env runs, or c if its program is no launcher.
func (c command) launched() command {
	tool := c.tool()
	l, isLauncher := launcherOf(tool)
	if !isLauncher {
		return c
	}
	found, rest := l.cut(c.args[1:])
	rest = rest[min(l.operands, len(rest)):]
	switch tool {
	case "command":
		if found.has("v", "V") { // it only looks the name up
			rest = nil
		}
	case "sudo", "doas":
		c.hidden = c.hidden || !c.sudo && filepath.IsAbs(c.args[0])
		c.sudo = true
		if !found.has("E", "preserve-env") {
			c.env = nil
		}
	case "env":
		if found.has("i") {
			c.env = nil
		}
	case "flock":
		if len(rest) > 0 && rest[0] == "-c" {
			rest = append([]string{"sh"}, rest...)
		}
	case "su", "runuser":
		if i := slices.Index(c.args, "-c"); i > 0 && !found.has("u") {
			rest = append([]string{"sh"}, c.args[i:]...)
		}
	}
	for len(rest) > 0 && strings.Contains(rest[0], "=") {
		c.env = append(slices.Clip(c.env), rest[0])
		c.values = append(slices.Clip(c.values), rest[0])
		rest = rest[1:]
	}
	c.args = rest
	return c.launched()
}

func isShell(name string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ash", "ksh", "zsh"}, name)
}

// code returns the shell code that a command such as sh -c or eval runs, or "".
func (c command) code() string {
	switch tool := c.tool(); {
	case tool == "eval":
		return strings.Join(c.args[1:], " ")
	case tool == "trap" && len(c.args) > 2:
		return c.args[1]
	case isShell(tool):
		found, rest := valued{short: "Oo"}.cut(c.args[1:])
		if found.has("c") && len(rest) > 0 {
			return rest[0]
		}
		if found.has("s") || len(rest) == 0 {
			return c.input
		}
	}
	return ""
}
