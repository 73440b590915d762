package hunt

import (
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Command is a rehearse command.
type Command struct {
	// Environment has the variables that the command needs, as NAME=VALUE.
	Environment []string
	Flags       Flags
}

// Flags is a list of flags.
type Flags []Flag

// Flag is a flag, followed by its value if it has one.
type Flag []string

// NewFlags groups the arguments of the rehearse command.
func NewFlags(args []string) (flags Flags) {
	for _, arg := range args {
		if strings.HasPrefix(arg, "--") || len(flags) == 0 {
			flags = append(flags, nil)
		}
		flags[len(flags)-1] = append(flags[len(flags)-1], arg)
	}
	return flags
}

// Args returns the arguments that follow "rehearse".
func (c Command) Args() []string { return slices.Concat(c.Flags...) }

// String returns the command for a shell, without secrets.
func (c Command) String() string { return c.after("") }

// after returns the command for a shell, with a prefix such as "exec " between the environment variables and the binary.
func (c Command) after(prefix string) string {
	var assignments strings.Builder
	for _, variable := range c.Environment {
		name, value, _ := strings.Cut(variable, "=")
		assignments.WriteString(name + "=" + shell.Quote(value) + " ")
	}
	args := c.Args()
	for i, arg := range args { // a value can be a script with its arguments
		args[i] = secret.Mask(arg)
	}
	return assignments.String() + prefix + "etcd-drill rehearse " + shell.Join(args...)
}

func (flags Flags) without(drop func(Flag) bool) Flags {
	return slices.DeleteFunc(slices.Clone(flags), drop)
}

// has reports whether a flag has the value, as a whole or as an element of a comma-separated list.
func (flags Flags) has(name, value string) bool {
	return slices.ContainsFunc(flags, func(f Flag) bool {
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
