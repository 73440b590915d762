package hunt

import (
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Command is a rehearse command, as a list of flags. The first element may hold environment variables instead, as NAME=VALUE.
type Command []Flag

// Flag is a flag, followed by its value if it has one.
type Flag []string

// NewCommand groups the arguments of the rehearse command, which may follow environment variables.
func NewCommand(args []string) (c Command) {
	for _, arg := range args {
		if strings.HasPrefix(arg, "--") || len(c) == 0 {
			c = append(c, nil)
		}
		c[len(c)-1] = append(c[len(c)-1], arg)
	}
	return c
}

// Args returns the arguments that follow "rehearse".
func (c Command) Args() []string { return slices.Concat(c...)[len(c.environment()):] }

func (c Command) environment() []string {
	if len(c) == 0 || strings.HasPrefix(c[0][0], "--") {
		return nil
	}
	return c[0]
}

// String returns the command for a shell.
func (c Command) String() string { return c.after("") }

// after returns the command for a shell, with a prefix such as "exec " between the environment variables and the binary.
func (c Command) after(prefix string) string {
	var assignments strings.Builder
	for _, variable := range c.environment() {
		name, value, _ := strings.Cut(variable, "=")
		assignments.WriteString(name + "=" + shell.Quote(value) + " ")
	}
	return assignments.String() + prefix + "etcd-drill rehearse " + shell.Join(c.Args()...)
}

func (c Command) without(drop func(Flag) bool) Command {
	return slices.DeleteFunc(slices.Clone(c), drop)
}

// has reports whether a flag has the value, as a whole or as an element of a comma-separated list.
func (c Command) has(name, value string) bool {
	return slices.ContainsFunc(c, func(f Flag) bool {
		return f.name() == name && (f.value() == value || slices.Contains(strings.Split(f.value(), ","), value))
	})
}

func (f Flag) name() string {
	name, _, _ := strings.Cut(strings.TrimPrefix(f[0], "--"), "=")
	return name
}

func (f Flag) value() string {
	if len(f) > 1 {
		return f[1]
	}
	if _, value, found := strings.Cut(f[0], "="); found {
		return value
	}
	return "true"
}
