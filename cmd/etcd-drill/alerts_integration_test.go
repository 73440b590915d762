//go:build integration

package main

import (
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// promtool runs promtool, which must succeed.
func promtool(t *testing.T, input string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), needs.Tool(t, "promtool"), args...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("promtool %q: %v\n%s", args, err, out)
	}
}

func TestAlertRules(t *testing.T) {
	t.Parallel()
	promtool(t, "", "check", "rules", "../../deploy/alerts.yaml")
	promtool(t, "", "test", "rules", "../../deploy/alerts_test.yaml")
}

// alertTests holds the input of the promtool unit tests.
type alertTests struct {
	Tests []struct {
		Name  string
		Input []struct{ Series, Values string } `yaml:"input_series"`
	}
}

func TestAlertTestsUseRealSeries(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	d.write("good.db", validBackup(d))
	d.write("old.db", validBackup(d))
	d.write("bad.db", corruptBackup(d))
	d.check(os.Chtimes(d.join("old.db"), time.Time{}, time.Now().Add(-48*time.Hour)))
	metrics := func(line, file string, code int) string {
		d.run(line+" --rpo 25h --metrics "+file, code)
		return d.read(file)
	}
	passed := metrics("check good.db --rto 5m", "main.prom", exitPassed)
	// A backup needs a running cluster. Its series are those of a check without targets, as e2e/backup_test.go shows.
	backedUp := regexp.MustCompile(`.*target_met.*\n`).ReplaceAllString(strings.ReplaceAll(passed, `"check"`, `"backup"`), "")
	situations := map[string][]string{
		"passed":                 {passed},
		"corrupt backup":         {metrics("check bad.db --rto 5m", "main.prom", exitFailed)},
		"backup too old":         {metrics("check old.db --rto 5m", "main.prom", exitFailed)},
		"restore too slow":       {metrics("check good.db --rto 1ns", "main.prom", exitFailed)},
		"missing backup":         {metrics("check missing.db --rto 5m", "main.prom", exitUsage)},
		"timeout":                {metrics("check good.db --rto 5m --timeout 1ns", "main.prom", exitNoVerdict)},
		"job stopped running":    {passed},
		"never ran":              {},
		"one of two jobs failed": {passed, metrics("check bad.db --rto 5m", "events.prom", exitFailed)},
		"backups fail":           {metrics("backup", "main.prom", exitUsage)},
		"backups have stopped":   {backedUp},
		"rehearsal did not pass": {passed, metrics("rehearse --members 10", "events.prom", exitUsage)},
	}
	var unit alertTests
	text, err := os.ReadFile("../../deploy/alerts_test.yaml")
	d.check(err)
	d.check(yaml.Unmarshal(text, &unit))
	if len(unit.Tests) != len(situations) {
		t.Errorf("got %d rule tests for %d situations, want %v", len(unit.Tests), len(situations), len(situations))
	}
	for _, test := range unit.Tests {
		tested := map[string]string{}
		for _, input := range test.Input {
			tested[input.Series], _, _ = strings.Cut(input.Values, "+")
		}
		if written := statusSeries(situations[test.Name]); !maps.Equal(tested, written) {
			t.Errorf("%s: the rule test uses\n%v\nbut etcd-drill writes\n%v", test.Name, tested, written)
		}
	}
	t.Run("promtool check metrics", func(t *testing.T) {
		for _, files := range situations {
			for _, file := range files {
				promtool(t, file, "check", "metrics")
			}
		}
	})
}

// statusSeries returns the series in the metrics files with their values. It omits measurements and sets the time of the run to 0.
func statusSeries(files []string) map[string]string {
	measurement := regexp.MustCompile(`^etcd_drill_(recovery_|backup_age_seconds|keys|lost_writes)`)
	all := map[string]string{}
	for line := range strings.Lines(strings.Join(files, "")) {
		series, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if strings.HasPrefix(series, "etcd_drill_last_run_timestamp_seconds") {
			value = "0"
		}
		if series != "#" && !measurement.MatchString(series) {
			all[series] = value
		}
	}
	return all
}

// TestDocumentedCronLine runs the crontab entry in docs/backup.md as cron does, with its absolute paths moved to a temporary directory.
func TestDocumentedCronLine(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	page, err := os.ReadFile("../../docs/backup.md")
	d.check(err)
	entry := regexp.MustCompile(`(?m)^\d+ \d+ \* \* \* +(.*)$`).FindStringSubmatch(string(page))
	if entry == nil || strings.Contains(entry[1], "%") {
		t.Fatalf("want a crontab entry without %%, which cron treats as a newline; got %q", entry)
	}
	const (
		backups   = "var/backups/etcd"
		collector = "var/lib/prometheus/node-exporter"
	)
	for _, dir := range []string{"usr/local/bin", backups, collector} {
		d.check(os.MkdirAll(d.join(dir), 0o700))
	}
	d.check(os.Symlink(program(t).Path, d.join("usr/local/bin/etcd-drill")))
	d.write(backups+"/etcd.db", validBackup(d))
	runJob := func(code int, passed string) {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", strings.ReplaceAll(" "+entry[1], " /", ` "$HOME"/`))
		cmd.Dir = d.path
		cmd.Env = []string{"PATH=/usr/bin:/bin", "SHELL=/bin/sh", "HOME=" + d.path, programEnv + "=1"}
		d.expectExit(cmd, code)
		d.expectSeries(collector+"/etcd_drill.prom", `etcd_drill_passed{command="check",name="etcd_drill"} `+passed)
	}
	runJob(exitPassed, "1")
	d.check(os.RemoveAll(d.join(backups)))
	runJob(exitUsage, "0")
	if runs := d.history(drillsDir); len(runs) != 2 {
		t.Errorf("the history has %d rows, want 2", len(runs))
	}
}
