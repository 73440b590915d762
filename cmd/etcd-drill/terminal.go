package main

import (
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
)

// wrapped returns a writer for messages and results. It escapes GitHub workflow commands and, if out is a terminal, wraps lines to the
// terminal's width. Scripts, JSON and other output that is meant for a machine must be written to out directly.
func wrapped(out *os.File) wrap.Writer {
	return wrap.Writer{Out: report.InertWriter{Out: out}, Width: terminalWidth(out), Keep: pathsWithSpaces(os.Args)}
}

// terminalWidth returns the number of columns of a terminal. It returns 0 for any other file, and for a terminal of unknown size.
func terminalWidth(out *os.File) int {
	width, _, err := term.GetSize(int(out.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// pathsWithSpaces returns the arguments and the working directory, if they contain spaces. Messages often include such paths without
// quotes, and a line must not be wrapped inside them.
func pathsWithSpaces(args []string) (paths []string) {
	dir, _ := os.Getwd() // if it is unknown, messages do not include it
	for _, path := range append(argumentValues(args), dir) {
		if strings.Contains(strings.TrimSpace(path), " ") {
			paths = append(paths, shell.Escape(strings.TrimPrefix(path, "./")))
		}
	}
	return paths
}

// argumentValues returns the arguments, with each --flag=VALUE replaced by its value.
func argumentValues(args []string) (values []string) {
	for _, arg := range args {
		if _, value, isFlag := strings.Cut(arg, "="); isFlag && strings.HasPrefix(arg, "--") {
			arg = value
		}
		values = append(values, arg)
	}
	return values
}

// useColor reports whether output to the file should use color: it must be a terminal, and NO_COLOR must not be set.
func useColor(out *os.File) bool {
	return os.Getenv("NO_COLOR") == "" && term.IsTerminal(int(out.Fd()))
}
