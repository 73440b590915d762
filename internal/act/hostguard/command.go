package hostguard

import (
	"path/filepath"
	"slices"
	"strings"
)

// These take the place of a part of a word that only the running shell knows, such as a variable.
const (
	unknown       = "\uFFFC"
	unknownLocal  = unknown + "\uFFF9" // if it starts a path, that is on this machine
	inheritedPath = unknown + "\uFFFA" // the PATH that has the stand-ins
)

func hasUnknown(word string) bool { return strings.Contains(word, unknown) }

// command is a simple command. It has no arguments if it only assigns or redirects.
type command struct {
	lineage
	args     []string
	values   []string // the words that are not arguments, such as assigned values and the files of redirections
	input    string   // its standard input, if hasInput is set
	hasInput bool
	piped    string // the words of the commands whose output it reads
	line     int
	writes   bool // its output is redirected to a file
	// isLaunched means that a program starts it, so that it cannot be a shell function.
	isLaunched bool
	// isMention means that the program's name is only mentioned in text that the guard cannot read, so that its arguments are uncertain.
	isMention bool
	// isGuess means that the script may or may not run it. It counts only if no stand-in would see the call.
	isGuess bool
}

// lineage is what a command passes on to the code and the scripts that it runs.
type lineage struct {
	env  []string // the variables that it is known to get
	sudo string   // sudo or doas, if it runs below one of them
	// bypass is the first launcher that drops the PATH with the stand-ins, such as sudo or env -i, or "".
	bypass string
	// isUnseen means that no stand-in sees that launcher either.
	isUnseen bool
}

// program returns the first word, or "".
func (c command) program() string {
	if len(c.args) == 0 {
		return ""
	}
	return c.args[0]
}

// tool returns the name of the command's program, without its directory.
func (c command) tool() string {
	_, name := filepath.Split(c.program())
	return name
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

func isShell(name string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ash", "ksh", "zsh"}, name)
}

// shellArguments returns the options and the operands of a shell.
func (c command) shellArguments() (options, []string) {
	found := options{}
	operands := valued("Oo", "").cut(c.args[1:], found)
	if len(operands) > 0 && operands[0] == "-" {
		operands = operands[1:]
	}
	return found, operands
}

// runsInput reports whether the command is a shell that reads its code from standard input.
func (c command) runsInput() bool {
	if !isShell(c.tool()) {
		return false
	}
	found, operands := c.shellArguments()
	hasNoFile := found.has("s") || len(operands) == 0 || operands[0] == "/dev/stdin"
	return hasNoFile && !found.has("c")
}

// code returns the shell code that a command such as sh -c or eval runs, or "".
func (c command) code() string {
	switch tool := c.tool(); {
	case tool == "eval":
		return strings.Join(c.args[1:], " ")
	case tool == "trap" && len(c.args) > 2:
		return c.args[1]
	case c.runsInput():
		return c.input
	case isShell(tool):
		if found, operands := c.shellArguments(); found.has("c") && len(operands) > 0 {
			return operands[0]
		}
	}
	return ""
}

func (c command) sources() bool {
	return len(c.args) > 1 && (c.args[0] == "." || c.args[0] == "source")
}

// shellFile returns the file whose code the command sources, or gives to a shell, or "".
func (c command) shellFile() string {
	if c.sources() {
		return c.args[1]
	}
	if isShell(c.tool()) && !c.runsInput() {
		if found, operands := c.shellArguments(); !found.has("c") {
			return operands[0]
		}
	}
	return ""
}
