// Package hunt_test compares how many faults a bug hunt verifies per CPU minute with sequences and with single rehearsals. Run it with
// "make bench-hunt", which builds the binary.
package hunt_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

const binary = "../../build/etcd-drill"

var baseline = flag.String("baseline", "", "an earlier etcd-drill that draws the single rehearsals")

// shards is more than the number of draws in a benchmark. With as many shards, shard N starts with the Nth draw of the seed.
const shards = 64

// tally is what some draws have verified, and what they have cost, including the members and the tools.
type tally struct {
	faults int
	cpu    time.Duration
}

func (t *tally) add(other tally) {
	t.faults += other.faults
	t.cpu += other.cpu
}

func (t *tally) perCPUMinute() float64 { return float64(t.faults) / t.cpu.Minutes() }

// BenchmarkSequencesVsRehearsals alternates between the two kinds of draws. Crash points are left out of both.
func BenchmarkSequencesVsRehearsals(b *testing.B) {
	var single []string
	if *baseline == "" {
		single = []string{"--max-lost", "1000000000"} // with a target, a hunt draws no sequences
	}
	var sequences, rehearsals tally
	n := 0
	for b.Loop() {
		n++
		if drawn, isSequence := draw(b, binary, n); isSequence {
			sequences.add(drawn)
		}
		drawn, _ := draw(b, cmp.Or(*baseline, binary), n, single...)
		rehearsals.add(drawn)
	}
	b.ReportMetric(sequences.perCPUMinute(), "sequence-faults/CPU-min")
	b.ReportMetric(rehearsals.perCPUMinute(), "rehearsal-faults/CPU-min")
	b.ReportMetric(sequences.perCPUMinute()/rehearsals.perCPUMinute(), "times-rehearsals")
}

// draw runs the nth draw of a hunt. The faults of a draw that does not pass are not counted.
func draw(b *testing.B, program string, n int, flags ...string) (t tally, isSequence bool) {
	args := strings.Fields(fmt.Sprintf("rehearse --runtime process -w json --duration 1ms --seed 1 --shard %d/%d", n, shards))
	cmd := exec.Command(program, slices.Concat(args, flags, []string{"--out", filepath.Join(b.TempDir(), "hunt")})...)
	output, runErr := cmd.Output()
	var summary report.Summary
	if err := json.Unmarshal(output, &summary); err != nil || len(summary.Drills) != 1 {
		b.Fatalf("%v: %v, %v\n%s", cmd, runErr, err, output)
	}
	t = tally{faults: verifiedFaults(summary.Drills[0]), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	b.Logf("%s, draw %d: %d faults in %.1f CPU seconds", filepath.Base(program), n, t.faults, t.cpu.Seconds())
	return t, summary.Drills[0].Scenario != nil
}

// verifiedFaults counts the faults that were drawn, without the kills of the crash test.
func verifiedFaults(r report.Report) (n int) {
	switch {
	case r.Result() != report.Passed:
		return 0
	case r.Scenario == nil:
		return 1
	}
	for _, step := range r.Scenario.Steps {
		if keyword, _, _ := strings.Cut(step.Text, ":"); slices.Contains(faults.Names(), keyword) {
			n++
		}
	}
	return n
}
