package benchreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// This file has what a benchmark shows about the user's backup and restore commands.

// Command is one of the user's commands.
type Command struct {
	// Name is the one that the user has specified, or else follows from the command line.
	Name string `json:"name"`
	// Line is the command line. Its secrets are masked, except in a plan.
	Line    string              `json:"line"`
	Scripts []report.ScriptFile `json:"scripts,omitempty"`
}

// Saved describes the one call of the backup command that has provided a configuration's backup.
type Saved struct {
	Duration time.Duration `json:"durationNanoseconds"`
	// StoreBytes is the size of the files that the command has written.
	StoreBytes int64 `json:"storeBytes"`
}

// ComparesCommands reports whether the variants are restore commands instead of builds.
func (b Benchmark) ComparesCommands() bool { return len(b.RestoreCommands) > 1 }

// Variants returns the names of what is compared with the first: the restore commands if there are several, and otherwise the builds.
// Configurations that differ only in their variant are adjacent.
func (b Benchmark) Variants() []string {
	if b.ComparesCommands() {
		return mapSlice(b.RestoreCommands, func(c Command) string { return c.Name })
	}
	return mapSlice(b.Builds, func(build Build) string { return build.Name })
}

// Variant returns the configuration's index in Benchmark.Variants.
func (c Configuration) Variant() int { return max(c.Build, c.Command) }

// SlowestCall returns the longest of a sample's calls of a restore command, if it has any.
func SlowestCall(sample report.RTO) (_ report.Call, found bool) {
	if len(sample.Calls) == 0 {
		return report.Call{}, false
	}
	return slices.MaxFunc(sample.Calls, compareCalls), true
}

func compareCalls(x, y report.Call) int { return cmp.Compare(x.Duration, y.Duration) }

// typicalSlowestCall returns the median of the samples' slowest calls. It is a real call, so that its steps add up.
func (c Configuration) typicalSlowestCall() (_ report.Call, found bool) {
	var calls []report.Call
	for _, sample := range c.Samples {
		if call, found := SlowestCall(sample); found {
			calls = append(calls, call)
		}
	}
	if len(calls) == 0 {
		return report.Call{}, false
	}
	slices.SortFunc(calls, compareCalls)
	return calls[(len(calls)-1)/2], true // the lower of two, so that it never exceeds the median of all calls
}

func stepsText(call report.Call) string {
	return strings.Join(mapSlice(call.Steps, func(step report.Part) string { return step.Name + " " + formatSeconds(step.Duration) }), ", ")
}

// slowestCallAnswer returns the longest call of any configuration, if a restore command was measured.
func (b Benchmark) slowestCallAnswer() (a render.Answer, found bool) {
	var longest time.Duration
	for _, c := range b.measured() {
		call, hasCalls := c.typicalSlowestCall()
		if !hasCalls || call.Duration < longest {
			continue
		}
		longest = call.Duration
		a = render.Answer{Question: "Slowest call?", Short: formatSeconds(call.Duration), Text: "the median"}
		if len(b.Configurations) > 1 {
			a.Text += " for " + b.describe(c, allAxes)
		}
		a.Text += ", with " + human.Size(call.PeakMemoryBytes) + " of peak memory"
		if len(call.Steps) > 0 {
			a.More = []string{"steps: " + stepsText(call)}
		}
		if calls := len(c.Samples[0].Calls); calls > 1 {
			a.More = append(a.More, fmt.Sprintf("separate hosts would wait only for this call. The recovery time includes all %d calls, "+
				"which take %s one after the other", calls, formatSeconds(c.phase(report.PartRestore))))
		}
	}
	return a, longest > 0
}

// savedAnswer returns the time of each call of the backup command, if there was one.
func (b Benchmark) savedAnswer() (a render.Answer, found bool) {
	var lines []string
	var longest time.Duration
	for _, c := range b.Configurations {
		if c.Saved == nil {
			continue
		}
		longest = max(longest, c.Saved.Duration)
		line := fmt.Sprintf("%s: one call took %s, and wrote %s", b.settings(c, sizeAxis|b.varying()&(valueAxis|buildAxis)),
			formatSeconds(c.Saved.Duration), human.Size(c.Saved.StoreBytes))
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return a, false
	}
	return render.Answer{Question: "Backup time?", Short: formatSeconds(longest), Text: lines[0], More: lines[1:]}, true
}

// callTable returns a header and a row for each configuration whose restore command was measured, or nil if there is none.
func (b Benchmark) callTable() [][]string {
	rows := [][]string{{"Configuration", "All calls", "Slowest call", "Peak memory", "Steps"}}
	for _, c := range b.measured() {
		if call, found := c.typicalSlowestCall(); found {
			rows = append(rows, []string{
				b.rowName(c),
				formatSeconds(c.phase(report.PartRestore)),
				formatSeconds(call.Duration),
				human.Size(call.PeakMemoryBytes),
				cmp.Or(stepsText(call), "-"),
			})
		}
	}
	if len(rows) == 1 {
		return nil
	}
	return render.WithoutEmptyColumns(rows)
}

// commandFacts returns the command lines.
func (b Benchmark) commandFacts() (facts []render.Fact) {
	if b.BackupCommand != nil {
		facts = append(facts, render.Fact{Label: "Backup command", Value: b.BackupCommand.Line})
	}
	for _, c := range b.RestoreCommands {
		fact := render.Fact{Label: "Restore command", Value: c.Line}
		if b.ComparesCommands() {
			fact.Value += " (" + c.Name + ")"
		}
		facts = append(facts, fact)
	}
	return facts
}

// scriptFacts returns the digests of the commands' files.
func (b Benchmark) scriptFacts() (facts []render.Fact) {
	if b.BackupCommand != nil {
		facts = render.CommandFacts("backup command", b.BackupCommand.Scripts)
	}
	for _, c := range b.RestoreCommands {
		facts = append(facts, render.CommandFacts("restore command "+c.Name, c.Scripts)...)
	}
	return facts
}

// commandFlags returns the flags that repeat the benchmark's commands.
func (b Benchmark) commandFlags() (words []string) {
	if b.BackupCommand != nil {
		words = []string{"--backup-command", b.BackupCommand.Line}
	}
	for _, c := range b.RestoreCommands {
		value := c.Line
		if b.ComparesCommands() || strings.Contains(value, "=") {
			value = c.Name + "=" + value
		}
		words = append(words, "--restore-command", value)
	}
	if b.WithoutTLS {
		words = append(words, "--tls=false")
	}
	return words
}
