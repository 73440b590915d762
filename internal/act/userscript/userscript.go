// Package userscript runs the user's scripts against a test cluster: backup commands, runbooks and --verify scripts. It also prepares
// their environment, and the environment, hints and solution for a game day.
package userscript

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

// Runner is a capability.Workplace or a *Host.
type Runner interface {
	RunProgram(ctx context.Context, command *exec.Cmd) error
}

// Script is a runbook, a backup command or a restore command, with its environment.
type Script struct {
	Site    Runner
	Command []string // the executable and its arguments
	Env     []string
	Dir     string // the working directory
	// Log is the file to which the output is appended. Only the beginning and the end of a large log are kept.
	Log string
	// Masker is the run's, or nil. It masks the output, and learns the secrets of the command and its environment.
	Masker *secret.Masker
	// StandIns refuse the script's commands for real hosts.
	StandIns StandIns
	// Step, if not nil, is called with the name of each step that the script announces, up to maxSteps times.
	Step func(name string)

	// tail, if not nil, also receives the output until the script has exited.
	tail *tailWriter
}

const (
	// stepMark starts a line in which a script announces its next step.
	stepMark = "::step::"
	// maxSteps and maxStepRunes limit the size of the steps in the report.
	maxSteps     = 1000
	maxStepRunes = 200
	// endMark is written to a script's output pipe after the script has exited, to show when all of its output has been read. EOF cannot
	// show this, because the script's background processes keep the pipe open. No script prints this by accident.
	endMark = "\x00end of the script's output\x00\n"
)

// Run runs the script and returns its exit code once its output is in the log. Its children keep running until s.Site is closed. When
// the context is done, the script is stopped and the error is the context's cause. A refusal stops it too, and is then the error.
func (s Script) Run(ctx context.Context) (code int, err error) {
	err = s.StandIns.around(ctx, s.Command, s.Env, func(ctx context.Context, env []string) (err error) {
		s.Env = env
		code, err = s.run(ctx)
		return err
	})
	return code, err
}

func (s Script) run(ctx context.Context) (code int, err error) {
	output, logDone, err := s.openOutput()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, output.Close()) }()
	command := exec.CommandContext(ctx, s.Command[0], s.Command[1:]...) //nolint:gosec // running the user's command is the purpose
	command.Env = s.Env
	command.Dir = s.Dir
	command.Stdout = output
	command.Stderr = output
	err = s.Site.RunProgram(ctx, command)
	if _, writeErr := output.WriteString(endMark); writeErr == nil {
		<-logDone
	}
	if exitErr, ok := errors.AsType[*harness.ExitError](err); ok {
		return exitErr.Code, nil
	}
	if err != nil {
		return 0, fmt.Errorf("run %s: %w", filepath.Base(s.Command[0]), err)
	}
	return 0, nil
}

// RunWithOutput is like Run, and also returns the end of this script's masked output. The log may have the output of earlier scripts too,
// or nothing if the disk is full.
func (s Script) RunWithOutput(ctx context.Context) (code int, output []byte, err error) {
	s.tail = &tailWriter{limit: keptLogBytes}
	code, err = s.Run(ctx)
	return code, s.tail.data, err
}

// openOutput returns a pipe whose lines go to the log. The pipe is read until the last process closes it, because members that the script
// started in the background also write to it, and would die without a reader. logDone is closed once endMark has been read.
func (s Script) openOutput() (output *os.File, logDone <-chan struct{}, err error) {
	log, err := os.OpenFile(s.Log, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, nil, err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, nil, errors.Join(err, log.Close())
	}
	done := make(chan struct{})
	signalDone := sync.OnceFunc(func() { close(done) })
	go func() {
		defer signalDone()
		defer log.Close()    //nolint:errcheck // the verdict does not depend on the log
		defer reader.Close() //nolint:errcheck // read-only
		s.copyLines(log, bufio.NewReader(reader), signalDone)
	}()
	return writer, done, nil
}

// copyLines copies the output to the log until EOF. It reports steps, and calls onEndMark when it reads endMark.
func (s Script) copyLines(log *os.File, output *bufio.Reader, onEndMark func()) {
	mask := cmp.Or(s.Masker, new(secret.Masker)).Learn(slices.Concat(os.Environ(), s.Env), s.Command)
	lines := mask.NewOutput()
	for steps := 0; ; {
		line, truncated, hasEndMark, err := readLine(output)
		line = lines.Mask(line)
		if truncated {
			line = markTruncated(line, mask)
		}
		_ = appendBounded(log, line) // a full disk stops the drill elsewhere
		if s.tail != nil {
			_, _ = s.tail.Write([]byte(line)) // never fails
		}
		if hasEndMark {
			s.tail = nil // its reader may continue
			onEndMark()
		}
		if step, ok := strings.CutPrefix(strings.TrimSpace(line), stepMark); ok && s.Step != nil && steps < maxSteps {
			steps++
			s.Step(fmt.Sprintf("%.*s", maxStepRunes, strings.TrimSpace(step)))
		}
		if err != nil {
			return
		}
	}
}
