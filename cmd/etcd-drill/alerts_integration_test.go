//go:build integration

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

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
	if runs := d.history(drillsDir, exitNoVerdict); len(runs) != 2 {
		t.Errorf("the history has %d rows, want 2", len(runs))
	}
}
