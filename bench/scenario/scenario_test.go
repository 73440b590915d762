// Package scenario_test times whole runs against a manual recovery, an equivalent command or an earlier build. Run it with "make
// bench-drill" or "make bench-scenario", which build the binaries.
package scenario_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/bench/internal/stats"
)

const binary = "../../build/etcd-drill"

// firstRehearsal is the disaster and the recovery of the first default rehearsal.
const firstRehearsal = "steps: [kill: quorum, backup: survivor, restore: survivor]"

// BenchmarkScenarioVsRehearsal reports the median ratio of the two commands' durations.
func BenchmarkScenarioVsRehearsal(b *testing.B) {
	file := filepath.Join(b.TempDir(), "scenario.yaml")
	if err := os.WriteFile(file, []byte(firstRehearsal), 0o600); err != nil {
		b.Fatal(err)
	}
	var scenario, rehearsal float64
	var ratios []float64
	runs := []func(){func() { scenario = seconds(b, "--scenario", file) }, func() { rehearsal = seconds(b, "--recovery", "snapshot") }}
	for b.Loop() {
		for _, run := range runs {
			run()
		}
		slices.Reverse(runs) // so that changes in the machine's speed affect both equally
		ratios = append(ratios, scenario/rehearsal)
		b.Logf("scenario %.2f s, rehearsal %.2f s, ratio %.2f", scenario, rehearsal, scenario/rehearsal)
	}
	b.ReportMetric(stats.Median(ratios), "of-rehearsal")
}

// seconds returns how long rehearse takes to pass with the given flags.
func seconds(b *testing.B, flags ...string) float64 {
	start := time.Now()
	args := append([]string{"rehearse", "--keep", "none", "--out", filepath.Join(b.TempDir(), "drill")}, flags...)
	if output, err := exec.Command(binary, args...).CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, output)
	}
	return time.Since(start).Seconds()
}
