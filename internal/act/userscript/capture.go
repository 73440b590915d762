package userscript

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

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

// capture reads the output of one call of a script.
type capture struct {
	pipe   *os.File // the end that the script writes to
	log    *os.File // nil without a log
	mask   *secret.Masker
	onStep func(name string)

	// ended is closed when endMark has been read. The fields below do not change after that.
	ended chan struct{}
	tail  []byte
	steps []Step
}

// startCapture returns a capture whose pipe is read until the last process closes it, because members that the script started in the
// background also write to it, and would die without a reader.
func (s Script) startCapture() (c *capture, err error) {
	c = &capture{
		mask:   cmp.Or(s.Masker, new(secret.Masker)).Learn(slices.Concat(os.Environ(), s.Env), s.Command),
		onStep: s.Step,
		ended:  make(chan struct{}),
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	c.pipe = writer
	if s.Log != "" {
		if c.log, err = os.OpenFile(s.Log, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600); err != nil {
			return nil, errors.Join(err, reader.Close(), writer.Close())
		}
	}
	go func() {
		defer c.log.Close()  //nolint:errcheck // the verdict does not depend on the log
		defer reader.Close() //nolint:errcheck // read-only
		c.copyLines(bufio.NewReader(reader))
	}()
	return c, nil
}

// finish returns the end of the masked output and the steps, up to the script's exit. The log may have the output of earlier scripts too,
// or nothing if the disk is full.
func (c *capture) finish() (tail string, steps []Step) {
	_, _ = c.pipe.WriteString(endMark) // fails only if copyLines has returned
	_ = c.pipe.Close()                 // a pipe has nothing to flush
	<-c.ended
	return string(lastBytes(c.tail, keptLogBytes)), c.steps
}

// copyLines copies the output to the log until EOF, and reports the steps.
func (c *capture) copyLines(output *bufio.Reader) {
	lines := c.mask.NewOutput()
	for count, hasEnded := 0, false; ; {
		line, truncated, hasEndMark, err := readLine(output)
		if line = lines.Mask(line); truncated {
			line = markTruncated(line, c.mask)
		}
		if c.log != nil {
			_ = appendBounded(c.log, line) // a full disk stops the drill elsewhere
		}
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), stepMark); ok && count < maxSteps {
			count++
			c.addStep(fmt.Sprintf("%.*s", maxStepRunes, strings.TrimSpace(name)), hasEnded)
		}
		if !hasEnded {
			c.tail = append(lastBytes(c.tail, keptLogBytes), line...)
			if hasEnded = hasEndMark || err != nil; hasEnded {
				close(c.ended)
			}
		}
		if hasEnded && c.log == nil {
			_, _ = io.Copy(io.Discard, output) // masking would only slow an application down
			return
		}
		if err != nil {
			return
		}
	}
}

// addStep reports a step. One that a background process announces after the script's exit is not part of the result.
func (c *capture) addStep(name string, hasEnded bool) {
	if !hasEnded {
		c.steps = append(c.steps, Step{Name: name, Start: time.Now()})
	}
	if c.onStep != nil {
		c.onStep(name)
	}
}
