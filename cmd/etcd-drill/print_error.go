package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// printError prints an error to standard error.
func printError(err error) { fmt.Fprintln(os.Stderr, "etcd-drill:", errorText(err, os.Args)) }

// errorText returns the text of err without control characters. Line breaks that separate the parts of an error are kept, and those in
// paths and command-line arguments are escaped.
func errorText(err error, args []string) string {
	text := err.Error()
	if pathErr := new(fs.PathError); errors.As(err, &pathErr) {
		text = strings.ReplaceAll(text, pathErr.Path, shell.Escape(pathErr.Path))
	}
	for _, arg := range args {
		if _, value, isFlag := strings.Cut(arg, "="); isFlag && strings.HasPrefix(arg, "--") {
			arg = value
		}
		text = strings.ReplaceAll(text, arg, shell.Escape(arg))
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = shell.Escape(line)
	}
	return strings.Join(lines, "\n")
}
