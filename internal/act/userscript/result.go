package userscript

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/supervisor"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
)

// Result is the result of one call of a script.
//
// A script's output can have secrets that no masker recognizes, such as a webhook's URL under `set -x`. A report, a finding or an error may
// therefore quote only Steps and Errors. LastLines is for the terminal and a test's log.
type Result struct {
	supervisor.Exit
	// Limit is the resource of this machine that has run out during the call, if any. A failure then says nothing about the script.
	Limit exitcause.External
	// Steps are those that the script has announced.
	Steps []Step

	output string // the end of the masked output
}

// Step is a part of a script that starts with a ::step:: line.
type Step struct {
	Name  string
	Start time.Time
}

// Success reports whether the script exited with code 0.
func (r Result) Success() bool { return r.Code() == 0 }

// Code returns the exit code as a shell reports it: 128 plus the signal's number if a signal has killed the script.
func (r Result) Code() int {
	if r.Status.Signaled() {
		return 128 + int(r.Status.Signal())
	}
	return r.Status.ExitStatus()
}

// Ending describes the exit, as the rest of a sentence that starts with the script's name.
func (r Result) Ending() string {
	if r.Status.Signaled() {
		return fmt.Sprintf("was terminated (signal: %s)", r.Status.Signal())
	}
	return fmt.Sprintf("exited with code %d", r.Code())
}

// LastLines returns the masked end of the output. Never store it.
func (r Result) LastLines() []string { return LastLines([]byte(r.output), shownLines) }

// Errors returns the last errors of etcd, its tools and the shell in the output.
func (r Result) Errors() (lines []string) {
	const maxLines = 2
	output := Unwrap(PlainText(r.output))
	lines = exitcause.FatalMessages(strings.NewReader(output))
	if len(lines) == 0 {
		lines = exitcause.ToolErrors(output)
	}
	if line := exitcause.ShellError(output, !r.Success()); line != "" && !slices.Contains(lines, line) {
		lines = append(lines, line)
	}
	lines = lines[max(len(lines)-maxLines, 0):]
	for i, line := range lines {
		lines[i] = Quotable(line)
	}
	if snapshotHelp.MatchString(output) {
		lines = append(lines, "["+MovedToEtcdutl+"]")
	}
	return lines
}

// urlPath matches a URL with a path, a query or a fragment.
var urlPath = regexp.MustCompile(`(\b(?i:https?)://[^\s/?#"']+)[/?#][^\s"']+`)

// Quotable prepares a masked error from a script's output for a report. Other programs start their errors as etcd's tools do, so it removes
// the path from each URL: etcd's URLs have none, and it is the secret of a webhook or a presigned URL.
func Quotable(line string) string {
	const maxRunes = 1000
	return fmt.Sprintf("%.*s", maxRunes, urlPath.ReplaceAllString(line, "$1/..."))
}

// ownError matches the lines that can explain a failure wherever they are: a crash report of the Go runtime, and a program's error about
// a full disk.
var ownError = regexp.MustCompile(`^(runtime|fatal error): |^[^\s:]+: .*: (?i:no space left on device|disk quota exceeded)$`)

// loggedLimit returns the limit that the output or the exit status shows.
func (r Result) loggedLimit(rules rules) exitcause.External {
	lines := strings.Split(strings.TrimSpace(r.output), "\n")
	if last := lines[len(lines)-1]; rules.printsData {
		lines = append(slices.DeleteFunc(lines, func(line string) bool { return !ownError.MatchString(line) }), last)
	}
	return exitcause.LimitOrFullDisk(strings.Join(append(lines, r.Ending()), "\n"))
}

// watchDisk watches the disk of a directory, which may be "", until the returned function is called. That function returns a limit if the
// disk has been full. A script need not say why it has failed, and may remove its partial files before it exits.
func watchDisk(ctx context.Context, dir string) (stop func() exitcause.External) {
	if dir == "" {
		return func() exitcause.External { return exitcause.External{} }
	}
	low, cancel := diskspace.Watch(context.WithoutCancel(ctx), dir)
	return func() exitcause.External {
		defer cancel()
		if limit := exitcause.Shortage(dir, ""); limit.Found() || low.Err() == nil {
			return limit
		}
		return exitcause.DiskFull()
	}
}
