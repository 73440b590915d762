//go:build integration && nightly

package main

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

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
