package hostguard

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// maxNesting limits the depth of code within code, as in sh -c "eval ...".
const maxNesting = 8

// program is what has been read from a file or a command line.
type program struct {
	commands  []command // without their launchers, and followed by the commands of the code that they run
	functions []string
	permit    Permit
	adapted   bool // the code mentions DRILL_
	// setsEndpoints means that the code mentions etcdctl's variable, so that a command without the flag may not use the default.
	setsEndpoints bool
	paths         searchPaths
	// tools holds the variables that may start with a guarded tool, with that value.
	tools map[string]string
	// detour is the first reason why a stand-in may miss one of the script's calls, such as "assigns PATH", and detourLine is its line.
	detour     string
	detourLine int
}

// add adds a command, and those that it runs or may run.
func (p *program) add(c command, depth int) {
	for _, arg := range c.args { // as in env PATH=/bin, unset PATH and read PATH
		if name, value, hasValue := strings.Cut(arg, "="); name == "PATH" && !c.prints() {
			if !hasValue {
				value = unknown
			}
			p.notePath(value, c.line)
		}
	}
	isEnv := c.tool() == "env"
	if c = c.launched(); isEnv && c.program() == unknown && len(c.args) > 1 { // as in env $(cat settings) COMMAND
		p.noteComputed("sets computed variables", c.line)
	}
	p.commands = append(p.commands, c)
	switch {
	case c.bypass != "":
		p.noteDetour("uses "+c.bypass, c.line)
	case c.sources():
		p.noteDetour("sources a file", c.line)
	case c.tool() == "eval" && len(c.args) > 1 && strings.HasPrefix(c.args[1], unknown):
		p.noteComputed("evaluates computed code", c.line)
	}
	code := c.code()
	switch {
	case code != "" && depth < maxNesting:
		p.addShell(code, c, depth+1)
	case code != "":
		p.addUnparsed(code, c, depth)
	case c.bypass != "" && !isGuardedName(c.tool()): // the guard does not know which programs run their arguments or their input
		p.addMentions(strings.Join(slices.Concat(c.args[min(1, len(c.args)):], c.values), " ")+"\n"+c.input+"\n"+c.piped, c)
	}
}

// prints reports whether the command only copies its arguments or its input to its output.
func (c command) prints() bool { return slices.Contains([]string{"echo", "printf", "cat"}, c.tool()) }

func (p *program) noteCode(text string) {
	p.adapted = p.adapted || strings.Contains(text, "DRILL_")
	p.setsEndpoints = p.setsEndpoints || strings.Contains(text, endpointsVariable)
}

func (p *program) noteDetour(reason string, line int) {
	if p.detour == "" {
		p.detour = reason
		p.detourLine = line
	}
}

func (p *program) notePath(value string, line int) {
	p.paths = append(p.paths, value)
	p.noteDetour("assigns PATH", line)
}

// noteComputed notes code or variables that the guard cannot read, and that may therefore assign PATH.
func (p *program) noteComputed(reason string, line int) {
	p.noteDetour(reason, line)
	p.notePath(unknown, line)
}

func (p *program) runsUnknown() bool {
	return slices.ContainsFunc(p.commands, func(c command) bool { return c.program() == unknown })
}

// searchPaths are the values that a script may give to PATH.
type searchPaths []string

// hide reports whether the shell may find a tool before its stand-in.
func (paths searchPaths) hide(tool string) bool {
	finds := func(name string) bool {
		_, err := exec.LookPath(name)
		return err == nil
	}
	return slices.ContainsFunc(paths, func(path string) bool {
		for _, dir := range filepath.SplitList(path) {
			isUncertain := hasUnknown(dir) || !filepath.IsAbs(dir)
			switch {
			case dir == inheritedPath && (tool == "etcdctl" || finds(tool)): // only an installed tool has a stand-in
				return false
			case dir != inheritedPath && (isUncertain || finds(filepath.Join(dir, tool))):
				return true
			}
		}
		return !strings.Contains(path, inheritedPath)
	})
}
