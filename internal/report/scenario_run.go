package report

import (
	"encoding/xml"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
)

// The labels of the drills that do not count toward the result of a run.
const (
	labelKnown   = "KNOWN"
	labelSkipped = "SKIPPED"
)

// ScenarioRun describes which scenario files a run has left out, and how it has classified the failures of the others.
type ScenarioRun struct {
	Shard   string            `json:"shard,omitempty"` // the value of --shard
	Skipped []SkippedScenario `json:"skipped,omitempty"`
	Hunt
}

// SkippedScenario is a scenario that the machine, the runtime or the etcd version does not support. File can also be the name of a
// disaster or of a recovery method.
type SkippedScenario struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

func (s Summary) skippedScenarios() []SkippedScenario {
	if s.Scenarios == nil {
		return nil
	}
	return s.Scenarios.Skipped
}

// WriteKnown writes the result of the scenario with the given number, whose failures are all known findings.
func WriteKnown(w io.Writer, r Report, number int, h Hunt) error {
	lines := []string{labelKnown + "  " + r.scenarioName()}
	for _, link := range h.LinksOf(number) {
		lines = append(lines, "  "+link)
	}
	return WriteLines(w, mapSlice(append(lines, "  Run directory: "+r.Folder, ""), printable))
}

// WriteScenarioRun writes the skipped scenarios and the findings, followed by what WriteSummary writes.
func WriteScenarioRun(w io.Writer, s Summary) error {
	return WriteLines(w, append(s.scenarioRunLines(), mapSlice(s.Left.texts(), printable)...))
}

func (s Summary) scenarioRunLines() (lines []string) {
	run := s.Scenarios
	if run == nil {
		return nil
	}
	for _, skipped := range run.Skipped {
		lines = append(lines, printable(fmt.Sprintf("Skipped %s: %s", skipped.File, oneLine(skipped.Reason))))
	}
	switch noVerdict := NoVerdict.label(); {
	case len(s.decisive()) > 0:
	case len(s.Drills) > 0:
		lines = append(lines, noVerdict+": every failure is known, but no scenario has passed.")
	case len(run.Skipped) > 0:
		lines = append(lines, noVerdict+": every scenario was skipped.")
	default:
		lines = append(lines, fmt.Sprintf("%s: shard %s is empty, because there are more shards than scenarios. Use fewer shards.",
			noVerdict, run.Shard))
	}
	// Unlike a hunt, fixed scenarios are not expected to reach every known finding, so the others are not listed.
	return slices.Concat(lines, run.knownLines(s.scenariosText), run.findingLines(s.scenariosText))
}

// scenariosText lists the files of the drills with the given numbers.
func (s Summary) scenariosText(numbers []int) string {
	var files []string
	for _, n := range numbers {
		if r := s.Drills[n-1]; r.Scenario != nil && !slices.Contains(files, filepath.Base(r.Scenario.File)) {
			files = append(files, filepath.Base(r.Scenario.File))
		}
	}
	return strings.Join(files, ", ")
}

// WriteSkippedJUnit writes JUnit XML with a skipped test case for each scenario.
func WriteSkippedJUnit(w io.Writer, skipped []SkippedScenario) error {
	cases := mapSlice(skipped, func(s SkippedScenario) junitCase {
		return junitCase{Class: "etcd-drill." + filepath.Base(s.File), Name: "result", Skipped: &junitMessage{Text: s.Reason}}
	})
	return xml.NewEncoder(w).Encode(newJUnitSuite(cases, 0))
}
