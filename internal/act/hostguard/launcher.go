package hostguard

import (
	"cmp"
	"slices"
	"strings"
)

// launcher describes a program that runs the rest of its arguments as a command.
type launcher struct {
	grammar
	operands int // the number of operands before that command
}

func launcherOf(tool string) (launcher, bool) {
	switch tool {
	case "sudo", "doas":
		return launcher{grammar: valued("CDghpRrTtUu", "chdir chroot group host prompt user")}, true
	case "env":
		return launcher{grammar: valued("CSu", "chdir split-string unset")}, true
	case "builtin", "command", "exec", "nohup", "setsid", "time":
		return launcher{grammar: valued("a", "")}, true
	case "nice", "ionice":
		return launcher{grammar: valued("cn", "adjustment class classdata")}, true
	case "runuser", "su":
		return launcher{grammar: valued("cGgsuw", "command group shell user")}, true
	case "sshpass":
		return launcher{grammar: valued("dfPp", "")}, true
	case "xargs":
		return launcher{grammar: valued("adEILnPs", "")}, true
	case "timeout":
		return launcher{grammar: valued("ks", "kill-after signal"), operands: 1}, true
	case "flock":
		return launcher{grammar: valued("Ew", "timeout"), operands: 1}, true
	}
	return launcher{}, false
}

// launched returns the command that a launcher such as sudo or env runs, or c if its program is no launcher.
func (c command) launched() command {
	l, isLauncher := launcherOf(c.tool())
	if !isLauncher {
		if isShell(c.tool()) {
			if found, _ := c.shellArguments(); found.has("l", "login", "i") { // its startup files usually assign PATH
				c.dropPath("a login shell")
			}
		}
		return c
	}
	found := options{}
	rest := l.cut(c.args[1:], found)
	rest = c.applyLauncher(l, found, rest[min(l.operands, len(rest)):])
	for len(rest) > 0 && strings.Contains(rest[0], "=") {
		c.env = append(slices.Clip(c.env), rest[0])
		c.values = append(slices.Clip(c.values), rest[0])
		rest = rest[1:]
	}
	c.args = rest
	c.isLaunched = true
	return c.launched()
}

// applyLauncher notes what the command's launcher changes. It takes the launcher's options and operands, and returns the next command.
func (c *command) applyLauncher(l launcher, found options, rest []string) []string {
	switch tool := c.tool(); tool {
	case "sudo", "doas":
		c.isUnseen = c.isUnseen || c.sudo == "" && strings.Contains(c.program(), "/")
		c.sudo = cmp.Or(c.sudo, tool)
		c.dropPath(tool)
		if !found.has("E", "preserve-env") {
			c.clearEnv()
		}
		if len(rest) == 0 && found.has("i", "s", "login", "shell") {
			return []string{"sh"}
		}
	case "su", "runuser":
		c.dropPath(tool)
		if !found.has("u", "user") {
			return shellOfSu(l.parse(c.args[1:]))
		}
	case "env":
		hasDash := len(rest) > 0 && rest[0] == "-"
		if hasDash {
			rest = rest[1:]
		}
		if hasDash || found.has("i", "ignore-environment") {
			c.dropPath("env -i")
			c.clearEnv()
		}
		return slices.Concat(strings.Fields(strings.Join(found.values("S", "split-string"), " ")), rest)
	case "exec":
		if found.has("c", "l") {
			c.dropPath("exec -c")
		}
	case "command":
		if found.has("v", "V") { // it only looks the name up
			return nil
		}
		if found.has("p") {
			c.dropPath("command -p")
		}
	case "flock":
		if len(rest) > 0 && rest[0] == "-c" {
			return append([]string{"sh"}, rest...)
		}
	}
	return rest
}

// shellOfSu returns the shell command that su runs for its arguments.
func shellOfSu(found options, operands []string) []string {
	if code := found.values("c", "command"); len(code) > 0 {
		return []string{"sh", "-c", code[len(code)-1]}
	}
	operands = slices.DeleteFunc(operands, func(operand string) bool { return operand == "-" })
	return append([]string{"sh"}, operands[min(1, len(operands)):]...) // the first is the user
}

// dropPath notes a launcher below which the stand-ins are not found. The stand-in of sudo judges everything below sudo.
func (l *lineage) dropPath(launcher string) {
	l.bypass = cmp.Or(l.bypass, launcher)
	l.isUnseen = l.isUnseen || l.sudo == ""
}

// clearEnv also overrides the endpoints that the review assumes the script to have.
func (l *lineage) clearEnv() { l.env = []string{endpointsVariable + "="} }
