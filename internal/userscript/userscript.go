// Package userscript runs the user's scripts against a test cluster: backup commands, runbooks and --verify scripts. It also prepares
// their environment, and the environment, hints and solution for a game day.
package userscript

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Script is a runbook or a backup command, with its environment.
type Script struct {
	Site    harness.Workplace
	Command []string // the executable and its arguments
	Env     []string
	Dir     string // the working directory
	// Log is the file to which the output is appended. Only the beginning and the end of a large log are kept.
	Log string
	// Secrets are masked in the log.
	Secrets []string
	// Step, if not nil, is called with the name of each step that the script announces, up to maxSteps times.
	Step func(name string)
}

const (
	// stepMark starts a line in which a script announces its next step.
	stepMark = "::step::"
	// maxSteps and maxStepRunes limit the size of the steps in the report.
	maxSteps     = 1000
	maxStepRunes = 200
	// endMark is appended to a script's output when it has exited.
	endMark = "\x00\n"
)

// Run runs the script and returns its exit code once its output is in the log. Its children keep running until the site is closed. When
// the context is done, the script is killed and the error is the context's cause.
func (p Script) Run(ctx context.Context) (code int, err error) {
	output, logged, err := p.readOutput()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, output.Close()) }()
	command := exec.CommandContext(ctx, p.Command[0], p.Command[1:]...) //nolint:gosec // running the user's command is the purpose
	command.Env = p.Env
	command.Dir = p.Dir
	command.Stdout = output
	command.Stderr = output
	err = p.Site.RunProgram(ctx, command)
	if _, writeErr := output.WriteString(endMark); writeErr == nil {
		<-logged
	}
	var exited *harness.ExitError
	if errors.As(err, &exited) {
		return exited.Code, nil
	}
	if err != nil {
		return 0, fmt.Errorf("run %s: %w", filepath.Base(p.Command[0]), err)
	}
	return 0, nil
}

// readOutput returns a pipe whose lines go to the log. The pipe is read until the last process closes it, because members that the script
// started in the background also write to it, and would die without a reader. logged is closed after the endMark.
func (p Script) readOutput() (output *os.File, logged <-chan struct{}, err error) {
	log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, nil, err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, nil, errors.Join(err, log.Close())
	}
	marked := make(chan struct{})
	mark := sync.OnceFunc(func() { close(marked) })
	go func() {
		defer mark()
		defer log.Close()    //nolint:errcheck // the verdict does not depend on the log
		defer reader.Close() //nolint:errcheck // read-only
		p.copyLines(log, bufio.NewReader(reader), mark)
	}()
	return writer, marked, nil
}

// copyLines copies the output to the log until EOF. It reports steps, and calls mark at the endMark.
func (p Script) copyLines(log *os.File, output *bufio.Reader, mark func()) {
	mask := masker(p.Secrets)
	for steps := 0; ; {
		line, truncated, marked, err := readLine(output)
		line = mask.Replace(line)
		if truncated {
			line = markTruncated(line, p.Secrets)
		}
		_ = appendBounded(log, line) // a full disk stops the drill elsewhere
		if marked {
			mark()
		}
		if step, ok := strings.CutPrefix(strings.TrimSpace(line), stepMark); ok && p.Step != nil && steps < maxSteps {
			steps++
			p.Step(fmt.Sprintf("%.*s", maxStepRunes, strings.TrimSpace(step)))
		}
		if err != nil {
			return
		}
	}
}
