package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Exploration describes a run of rehearse --duration, or a sweep of crash points.
type Exploration struct {
	// Seed determines the sequence of rehearsals.
	Seed  uint64 `json:"seed,string"`
	Shard string `json:"shard,omitempty"` // the value of --shard
	// Commands holds the command that replays each element of Summary.Drills.
	Commands []string `json:"commands"`
	// Coverage describes the rehearsals that passed.
	Coverage Coverage `json:"coverage"`
	// Sweep is nil with --duration.
	Sweep *Sweep `json:"sweep,omitempty"`
	Hunt
}

// Sweep describes the crash points of one operation. The first rehearsal has recorded them, and is not one of them.
type Sweep struct {
	FileOperations int `json:"fileOperations"` // the number that the first rehearsal recorded
	Points         int `json:"points"`
	// InShard is the number of points that belong to this run, which is Points unless it is one of several shards.
	InShard int `json:"inShard"`
	// WithoutData is the number of further points that were left out, because the member had no data for --force-new-cluster yet.
	WithoutData int `json:"withoutData,omitempty"`
}

func (s Sweep) lines(tested int) []string {
	text := fmt.Sprintf("Tested %d of %s in %s.", tested, pluralize(int64(s.Points), "crash point"),
		pluralize(int64(s.FileOperations), "file operation"))
	if s.InShard < s.Points {
		text += fmt.Sprintf(" Other shards test %d.", s.Points-s.InShard)
	}
	if s.WithoutData > 0 {
		text += fmt.Sprintf(" Left out %s at which the member had no data yet.", pluralize(int64(s.WithoutData), "earlier point"))
	}
	return []string{text}
}

// Coverage describes which of the drawn settings were rehearsed.
type Coverage struct {
	Settings []SettingCoverage `json:"settings"`
	// Pairs is the number of distinct combinations of two values from different settings.
	Pairs   int            `json:"pairs"`
	Skipped []SkippedValue `json:"skipped,omitempty"`
}

// SettingCoverage lists every value of a setting that can be drawn.
type SettingCoverage struct {
	Name   string       `json:"name"`
	Values []ValueCount `json:"values"`
}

// ValueCount is the number of rehearsals with a value. The empty value is the setting's default.
type ValueCount struct {
	Value      string `json:"value"`
	Rehearsals int    `json:"rehearsals"`
}

// SkippedValue is a value that the machine, the runtime or the etcd version does not support.
type SkippedValue struct {
	Setting string `json:"setting"`
	Value   string `json:"value"`
	Reason  string `json:"reason"`
}

// passesPerNoVerdict is the number of rehearsals that must pass in an exploration to outweigh one without a verdict. Random settings
// occasionally produce a rehearsal that proves nothing, which must not fail every long run.
const passesPerNoVerdict = 9

// decisive returns the drills that determine the result.
func (s Summary) decisive() (drills []Report) {
	isRandom := s.Exploration != nil && s.Exploration.Sweep == nil // a sweep vouches for every point
	isRare := isRandom && s.count(Passed) >= passesPerNoVerdict*s.count(NoVerdict)
	for i, r := range s.Drills {
		isOutweighed := r.Result() == NoVerdict && isRare && !s.Exploration.hasFinding(i+1)
		if !isOutweighed && !s.isKnown(i) {
			drills = append(drills, r)
		}
	}
	return drills
}

// isKnown reports whether the drill with the index has failed only in known ways.
func (s Summary) isKnown(i int) bool { return slices.Contains(s.hunt().KnownRehearsals, i+1) }

// hunt returns the known and the new findings. It is empty if the run has not classified its failures.
func (s Summary) hunt() Hunt {
	switch {
	case s.Exploration != nil:
		return s.Exploration.Hunt
	case s.Scenarios != nil:
		return s.Scenarios.Hunt
	}
	return Hunt{}
}

// needsDetails reports whether an exploration shows the report and the replay command of the drill with the index.
func (s Summary) needsDetails(i int) bool {
	isRepeated := s.Exploration.hasFinding(i+1) && !s.Exploration.isFirst(i+1)
	return s.Drills[i].Result() != Passed && !s.isKnown(i) && !isRepeated
}

// count returns the number of drills with the result, without the known failures.
func (s Summary) count(result Result) (n int) {
	for i, r := range s.Drills {
		if r.Result() == result && !s.isKnown(i) {
			n++
		}
	}
	return n
}

// Drawn describes a rehearsal of an exploration.
type Drawn struct {
	Number  int
	Result  Result
	Known   bool   // all its failures are known
	Flags   string // those that were drawn
	Steps   int    // the number in a sequence
	Elapsed time.Duration

	Warnings []string
}

// WriteDrawn writes a one-line result for a rehearsal of an exploration, followed by its warnings.
func WriteDrawn(w io.Writer, d Drawn, s Style) error {
	label := paddedLabel(d.Result, d.Result, s)
	if d.Known {
		label = fmt.Sprintf("%-*s", len(NoVerdict.label()), labelKnown)
	}
	drawn := d.Flags
	if d.Steps > 0 {
		drawn = pluralize(int64(d.Steps), "step") + " with " + drawn
	}
	line := fmt.Sprintf("%3d  %s  %4.0fs  %s", d.Number, label, d.Elapsed.Seconds(), printable(drawn))
	lines := []string{line}
	for _, warning := range d.Warnings {
		lines = append(lines, "     warning: "+printable(warning))
	}
	return WriteLines(w, lines)
}

// WriteExploration writes the result of an exploration: the command that replays a failure or else the coverage, and the resources that
// remain.
func WriteExploration(w io.Writer, s Summary) error {
	return WriteLines(w, slices.Concat([]string{""}, s.explorationLines(), mapSlice(s.Left.texts(), printable)))
}

func (s Summary) explorationLines() (lines []string) {
	sweep := s.Exploration.Sweep
	switch {
	case sweep != nil && sweep.FileOperations > 0:
		lines = sweep.lines(len(s.Drills) - 1)
	case sweep == nil && s.count(Failed) == 0 && s.count(Passed) > 0:
		lines = slices.Concat(s.Exploration.Coverage.lines(), s.Exploration.Coverage.skippedLines(), []string{""})
	default:
		lines = s.Exploration.Coverage.skippedLines()
	}
	origin := fmt.Sprintf("seed %d", s.Exploration.Seed)
	if s.Exploration.Shard != "" {
		origin += ", shard " + s.Exploration.Shard
	}
	lines = append(lines, fmt.Sprintf("%s in %s (%s): %s",
		pluralize(int64(len(s.Drills)), "rehearsal"), s.Elapsed.Round(time.Second), origin, s.countsText()))
	for i, r := range s.Drills {
		// A finding that recurs at another crash point may have another cause.
		if s.needsDetails(i) || r.Spec.InterruptAt != "" && r.Result() != Passed && !s.isKnown(i) {
			lines = append(lines, "", fmt.Sprintf("To replay rehearsal %d (%s):", i+1, r.Result().label()), "  "+s.Exploration.Commands[i])
		}
	}
	if len(s.decisive()) == 0 {
		lines = append(lines, "There is no verdict, because no rehearsal has passed.")
	}
	h := s.Exploration.Hunt
	return slices.Concat(lines, h.knownLines(rehearsalsText), h.unmatchedLines(), h.findingLines(rehearsalsText))
}

// lines returns a table with one row per setting.
func (c Coverage) lines() []string {
	lines := []string{fmt.Sprintf("Covered %s of values from different settings. Number of rehearsals that passed with each value:",
		pluralize(int64(c.Pairs), "pair"))}
	if c.Pairs == 0 {
		lines[0] = "Number of rehearsals that passed with each value:"
	}
	width := 0
	for _, setting := range c.Settings {
		width = max(width, len(setting.Name))
	}
	for _, setting := range c.Settings {
		lines = append(lines, fmt.Sprintf("  %-*s  %s", width, setting.Name, setting.text()))
	}
	return lines
}

func (c Coverage) skippedLines() (lines []string) {
	for _, skipped := range c.Skipped {
		lines = append(lines, printable(fmt.Sprintf("Skipped %s %s: %s", skipped.Setting, skipped.Value, skipped.Reason)))
	}
	return lines
}

func (s SettingCoverage) text() string {
	var covered, missing []string
	for _, count := range s.Values {
		value := cmp.Or(count.Value, "default")
		if count.Rehearsals == 0 {
			missing = append(missing, value)
		} else {
			covered = append(covered, fmt.Sprintf("%s (%d)", value, count.Rehearsals))
		}
	}
	if len(missing) > 0 {
		covered = append(covered, "not covered: "+strings.Join(missing, " "))
	}
	return strings.Join(covered, "  ")
}
