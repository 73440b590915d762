// Package pairs_test times a drill beside the recovery page typed by hand, ../runbook.sh. make bench-drill builds what it needs.
package pairs_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

const (
	image = "etcd-drill" // that both run
	keys  = "10000"      // of 256 bytes
)

// seconds are the two figures that are compared.
type seconds struct{ recovery, total float64 }

// BenchmarkDrillBesideHand reports ratios: 0.5 means that a drill takes half of the time of the script. "recovery" runs from the start of
// the snapshot's saving to the first acknowledged write on the restored cluster, and "total" from the start of the program to the verdict.
func BenchmarkDrillBesideHand(b *testing.B) {
	timeDrill(b) // warms the engine up
	var drill, hand seconds
	turns := []func(){func() { drill.add(timeDrill(b)) }, func() { hand.add(timeHand(b)) }}
	for b.Loop() {
		for _, turn := range turns {
			turn()
		}
		slices.Reverse(turns) // a drift of the machine's speed falls on both
	}
	b.ReportMetric(drill.recovery/hand.recovery, "recovery-of-hand")
	b.ReportMetric(drill.total/hand.total, "total-of-hand")
}

func (s *seconds) add(more seconds) {
	s.recovery += more.recovery
	s.total += more.total
}

// timeDrill leaves out what a person at the keyboard does not do: watching the outage and the fence, and cleaning up.
func timeDrill(b *testing.B) seconds {
	begin := time.Now()
	printed := output(b, exec.Command("../../build/etcd-drill", "rehearse", "--recovery", "snapshot", "--keys", keys, "--keep", "none",
		"--out", filepath.Join(b.TempDir(), "drill"), "--etcd", image, "-w", "json"))
	var summary report.Summary
	if err := json.Unmarshal(printed, &summary); err != nil {
		b.Fatal(err)
	}
	one := summary.Drills[0] // it has passed, as the exit code says
	fetch := one.RTO.Parts[slices.IndexFunc(one.RTO.Parts, func(p report.Part) bool { return p.Name == report.PartFetch })]
	proof := one.Phases[slices.IndexFunc(one.Phases, func(p report.Phase) bool { return p.Name == report.PhaseProof })]
	return seconds{
		recovery: (one.RTO.Total - fetch.After).Seconds(),
		total:    (proof.StartedAt.Add(proof.Duration).Sub(begin) - one.Outage.Observed - one.Fence.Observed).Seconds(),
	}
}

func timeHand(b *testing.B) (took seconds) {
	script := exec.Command("../runbook.sh")
	script.Env = append(os.Environ(), "IMAGE="+image, "LOAD=../../build/load", "KEYS="+keys)
	printed := string(output(b, script))
	_, sums, _ := strings.Cut(printed, "RECOVERY")
	if _, err := fmt.Sscanf(sums, "%f s\nTOTAL %f s", &took.recovery, &took.total); err != nil {
		b.Fatalf("the script did not print its times: %v\n%s", err, printed)
	}
	return took
}

func output(b *testing.B, cmd *exec.Cmd) []byte {
	var said strings.Builder
	cmd.Stderr = &said
	printed, err := cmd.Output()
	if err != nil {
		b.Fatalf("run %s: %v\n%s%s", cmd.Path, err, printed, &said)
	}
	return printed
}
