package render

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// lastCommand is the command with which a history ends, which has run several tests.
type lastCommand struct {
	text   string
	runIDs map[string]bool
}

// EndingWith returns a history whose page also has the result of one command's tests, of which planned were to run. The history's result
// is no better than the command's.
func (h History) EndingWith(s report.Summary, planned int) History {
	h.Skipped = skippedScenarios(s)
	h.command = &lastCommand{runIDs: map[string]bool{}}
	h.command.text = fmt.Sprintf("The last command ran %d of %s in %s: %s",
		len(s.Drills), human.Plural(int64(planned+len(h.Skipped)), "test"), s.Elapsed.Round(time.Second), countsText(s))
	for _, r := range s.Drills {
		h.command.runIDs[r.RunID] = true
	}
	h.Result = report.WorstResult(h.Result, s.Result())
	if len(s.Drills) < planned {
		h.Result = report.WorstResult(h.Result, report.NoVerdict)
	}
	return h
}

// Comparing returns the history of a comparison's recovery methods, whose result is no better than the comparison's.
func (h History) Comparing(c report.Comparison) History {
	h.command = &lastCommand{text: "Recovery methods compared for " + c.Title}
	h.Result = report.WorstResult(h.Result, c.Result())
	h.Skipped = slices.Clone(h.Skipped)
	for _, method := range c.Methods {
		if method.Closed != "" {
			h.Skipped = append(h.Skipped, report.SkippedScenario{File: method.Name, Reason: method.Closed})
		}
	}
	return h
}

// has reports whether the run belongs to the command, which may be nil.
func (c *lastCommand) has(run RunSummary) bool {
	return c != nil && run.report != nil && c.runIDs[run.report.RunID]
}
