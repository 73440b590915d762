package drilltest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/statusline"
)

// progressLog records what a drill is doing. Its methods are safe for concurrent use.
type progressLog struct {
	startedAt time.Time
	shown     io.Writer // the test's output; nil without -v, where the lines would precede a failure

	mu           sync.Mutex
	text         strings.Builder
	lastActivity string
	lastStatus   string
	statusShown  time.Time
	warned       []string
}

// newProgressLog returns the log of a test's drill. A testing.TB from neither package testing nor Ginkgo decides for itself what it shows.
func newProgressLog(t testing.TB) *progressLog {
	log := &progressLog{startedAt: time.Now()}
	isShown := true
	if _, isPlain := t.(*testing.T); isPlain {
		isShown = testing.Verbose()
	} else if ginkgoOf(t) != nil {
		isShown = flagValue("ginkgo.v") == "true" || flagValue("ginkgo.vv") == "true"
	}
	if isShown {
		log.shown = t.Output()
	}
	return log
}

// notify logs the work that starts with an event.
func (p *progressLog) notify(event drill.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if event.Name == artifacts.EventWarning {
		p.warned = append(p.warned, event.Text)
	}
	if activity := artifacts.Activity(event); activity != "" && activity != p.lastActivity {
		p.lastActivity = activity
		p.addLine(activity)
	}
}

// warn logs the warnings that have not been logged yet.
func (p *progressLog) warn(warnings []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, warning := range warnings {
		if !slices.Contains(p.warned, warning) {
			p.warned = append(p.warned, warning)
			p.addLine("warning: " + warning)
		}
	}
}

// status logs the status of a long task, such as a build of etcd.
func (p *progressLog) status(status string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !statusline.Repeats(status, p.lastStatus, p.statusShown) {
		p.lastStatus = status
		p.statusShown = time.Now()
		p.addLine(status)
	}
}

// result logs the result of a drill.
func (p *progressLog) result(result drill.Report) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.add(textOf(result))
}

// addLine logs a line with its time. The caller must hold p.mu.
func (p *progressLog) addLine(text string) {
	p.add(fmt.Sprintf("etcd-drill %5.1fs  %s", time.Since(p.startedAt).Seconds(), shell.Escape(text)))
}

func (p *progressLog) add(text string) {
	fmt.Fprintln(&p.text, text)
	if p.shown != nil {
		_, _ = fmt.Fprintln(p.shown, text) // a test's log does not fail
	}
}

// save writes the log to a run directory.
func (p *progressLog) save(dir string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return os.WriteFile(filepath.Join(dir, "progress.log"), []byte(p.text.String()), 0o600)
}
