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

// snapshotRehearsal returns the command that runs the first default rehearsal.
func snapshotRehearsal(program, dir string) *exec.Cmd {
	return exec.Command(program, "rehearse", "--recovery", "snapshot", "--out", filepath.Join(dir, "drill"))
}

// BenchmarkDrillVsManual times a verified disaster in containers against ../runbook.sh, which only counts the keys. Both are timed from
// start to exit. It reports the median ratio, where 1.5 means that etcd-drill takes 50% longer, and the median seconds of each.
func BenchmarkDrillVsManual(b *testing.B) {
	b.Run("spec", func(b *testing.B) { compareWithScript(b, firstSpec, "1000") })
	b.Run("rehearse", func(b *testing.B) { compareWithScript(b, snapshotRehearsal, "10000") })
}

// compareWithScript runs the command and the script in pairs. keys is the number of writes that the command waits for.
func compareWithScript(b *testing.B, run command, keys string) {
	program, err := filepath.Abs(binary)
	if err != nil {
		b.Fatal(err)
	}
	measure(b, "docker", program, run) // the first run of a build imports its image
	var drills, scripts, ratios []float64
	runs := []func(){
		func() { drills = append(drills, measure(b, "docker", program, run)[total].wall) },
		func() { scripts = append(scripts, scriptSeconds(b, keys)) },
	}
	for b.Loop() {
		for _, run := range runs {
			run()
		}
		slices.Reverse(runs) // so that changes in the machine's speed affect both equally
		drill := drills[len(drills)-1]
		script := scripts[len(scripts)-1]
		ratios = append(ratios, drill/script)
		b.Logf("etcd-drill %.2f s, script %.2f s, ratio %.2f", drill, script, drill/script)
	}
	b.ReportMetric(stats.Median(ratios), "of-script")
	b.ReportMetric(stats.Median(drills), "drill-s")
	b.ReportMetric(stats.Median(scripts), "script-s")
}

// scriptSeconds returns how long the manual procedure takes. Its image has the same etcd as the binary.
func scriptSeconds(b *testing.B, keys string) float64 {
	script := exec.Command("../runbook.sh")
	script.Env = append(os.Environ(), "IMAGE=etcd-drill", "LOAD=../../build/load", "KEYS="+keys, "N=3")
	start := time.Now()
	if output, err := script.CombinedOutput(); err != nil {
		b.Fatalf("%v: %v\n%s", script, err, output)
	}
	return time.Since(start).Seconds()
}
