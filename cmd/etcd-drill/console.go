package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
	"unicode"

	"golang.org/x/term"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/statusline"
	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
	"github.com/etcd-drill/etcd-drill/internal/workflow/schedule"
)

// console shows progress on standard error. On a terminal, it redraws a single line. Otherwise, it prints a line for each phase and repeats
// it after statusline.Interval without output.
type console struct {
	proc     *process
	terminal bool
	quiet    bool
	terse    bool // in a log, show only the keepalive lines
	stop     chan struct{}

	mu        sync.Mutex
	prefix    string        // identifies the drill if there are several
	text      string        // the current phase
	details   func() string // returns live details for the current phase; may be nil
	since     time.Time     // start of the current phase
	lastShown time.Time     // time of the last output
	isMuted   bool          // events are ignored
}

// eraseLine moves the cursor to the first column and erases the line.
const eraseLine = "\r\x1b[K"

// newConsole starts a console. The caller must close it.
func newConsole(proc *process) *console {
	c := &console{
		proc:      proc,
		terminal:  term.IsTerminal(int(proc.stderr.Fd())) && proc.getenv("CI") == "",
		stop:      make(chan struct{}),
		since:     time.Now(),
		lastShown: time.Now(),
	}
	go c.refreshLoop()
	return c
}

// refreshLoop redraws or repeats the progress line until the console is closed.
func (c *console) refreshLoop() {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-c.stop:
			return
		case <-ticker.C:
			c.mu.Lock()
			if c.text != "" && (c.terminal || time.Since(c.lastShown) >= statusline.Interval) {
				c.show()
			}
			c.mu.Unlock()
		}
	}
}

// Begin shows the title of the drill that is about to start.
func (c *console) Begin(pos schedule.Position, title string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prefix = ""
	if pos.Total > 1 {
		c.prefix = fmt.Sprintf("drill %d/%d  ", pos.Number, pos.Total)
	}
	c.startPhase(title)
	if !c.terminal {
		c.prefix = "" // in a log, only the title needs the prefix
	}
}

// Event shows the activity that follows a drill event.
func (c *console) Event(e drill.Event) {
	text := artifacts.Activity(e)
	if text == "" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isMuted {
		return
	}
	if !c.terminal && isBrief(e.Name) {
		c.text = text
		c.since = time.Now()
		return
	}
	c.startPhase(text)
}

// progress shows the status of a long-running task. A terminal shows every update, and a log only a few.
func (c *console) progress(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.terminal && statusline.Repeats(text, c.text, c.lastShown) {
		return
	}
	c.startPhase(text)
}

// SetDetails sets a function that supplies live details for the progress line.
func (c *console) SetDetails(details func() string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.details = details
}

// startPhase shows a new phase. The caller must hold c.mu.
func (c *console) startPhase(text string) {
	c.text = text
	c.since = time.Now()
	if c.terminal || !c.terse {
		c.show()
	}
}

// show writes the progress line. The caller must hold c.mu.
func (c *console) show() {
	c.lastShown = time.Now()
	if c.quiet {
		return
	}
	line := c.prefix + c.text
	if elapsed := time.Since(c.since); elapsed >= time.Second {
		line += fmt.Sprintf("  %.0fs", elapsed.Seconds())
		if c.details != nil {
			if text := c.details(); text != "" {
				line += "  " + text
			}
		}
	}
	line = strings.Map(printableRune, line)
	if c.terminal {
		fmt.Fprintf(report.InertWriter{Out: c.proc.stderr}, "%s%s", eraseLine, c.truncate(line))
		return
	}
	fmt.Fprintln(c.proc.textErr(), line)
}

// printableRune replaces an unprintable character with a space. Progress lines can include errors from etcd and the container engine, which
// must not break the line or control the terminal.
func printableRune(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return ' '
}

// truncate shortens the line to the current terminal width, because a wrapped line cannot be erased.
func (c *console) truncate(line string) string {
	width := terminalWidth(c.proc.stderr)
	if width < 2 {
		return line
	}
	return wrap.Truncate(line, width-1)
}

// pause erases the progress line, so that a result can be printed.
func (c *console) pause() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.terminal {
		io.WriteString(c.proc.stderr, eraseLine) //nolint:errcheck // a failed write to standard error cannot be reported
	}
	c.text = ""
}

// mute is like pause, and also ignores the events of work in the background until unmute is called.
func (c *console) mute() {
	c.mu.Lock()
	c.isMuted = true
	c.mu.Unlock()
	c.pause()
}

func (c *console) unmute() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isMuted = false
}

func (c *console) close() {
	close(c.stop)
	c.pause()
}
