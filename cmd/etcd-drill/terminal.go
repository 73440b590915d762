package main

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/term"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
)

// wrapped returns a writer for messages and results. It escapes GitHub workflow commands and, if out is a terminal, wraps lines to the
// terminal's width. Scripts, JSON and other output that is meant for a machine must be written to out directly.
func (p *process) wrapped(out *os.File) wrap.Writer {
	return wrap.Writer{Out: report.InertWriter{Out: out}, Width: terminalWidth(out), Keep: p.pathsWithSpaces()}
}

// textOut returns standard output for text that people read. See wrapped.
func (p *process) textOut() wrap.Writer { return p.wrapped(p.stdout) }

// textErr is like textOut for standard error.
func (p *process) textErr() wrap.Writer { return p.wrapped(p.stderr) }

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
func (p *process) pathsWithSpaces() (paths []string) {
	dir, _ := filepath.Abs(p.dir) // if it is unknown, messages do not include it
	for _, path := range append(argumentValues(p.args), dir) {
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

// style returns the style for output to a file. It has color if the file is a terminal, and NO_COLOR is not set.
func (p *process) style(out *os.File) render.Style {
	return render.Style{Color: p.getenv("NO_COLOR") == "" && term.IsTerminal(int(out.Fd()))}
}
