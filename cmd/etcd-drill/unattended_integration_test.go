//go:build integration

package main

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// history returns the runs in a directory, whose summary must have the exit code.
func (d jobDir) history(dir string, code int) []render.RunSummary {
	d.t.Helper()
	var history render.History
	d.check(json.Unmarshal([]byte(d.run("report -w json "+dir, code)), &history))
	return history.Runs
}

func TestEveryFailureReplacesTheMetrics(t *testing.T) {
	t.Parallel()
	for line, code := range map[string]int{
		"check missing.db --metrics m.prom":                               exitUsage,
		"check missing/ --metrics=m.prom":                                 exitUsage,
		"check missing.db --metrics=~/m.prom":                             exitUsage,
		"check EMPTY --metrics m.prom":                                    exitUsage,
		"check --metrics m.prom":                                          exitUsage,
		"check bad.db bad.db --metrics m.prom":                            exitUsage,
		"check bad.db --unknown --metrics m.prom":                         exitUsage,
		"check bad.db --metrics m.prom -x":                                exitUsage,
		"check bad.db --dry-run --metrics m.prom":                         exitUsage,
		"check bad.db --rpo soon --metrics m.prom":                        exitUsage,
		"check bad.db --rpo --metrics m.prom":                             exitUsage,
		"check bad.db --metrics m.prom --rpo":                             exitUsage,
		"check bad.db --metrics other.prom -w yaml --metrics m.prom":      exitUsage,
		"check bad.db --metrics m.prom --metrics-name=":                   exitUsage,
		"check bad.db --metrics m.prom --out .":                           exitUsage,
		"--metrics m.prom check missing.db":                               exitUsage,
		"chek bad.db --metrics m.prom":                                    exitUsage,
		"rehearse --members 10 --metrics m.prom":                          exitUsage,
		"rehearse --dry-run=false --recovery all --metrics m.prom":        exitUsage,
		"check https://127.0.0.1:23999 --cacert no.crt --metrics m.prom":  exitNoVerdict,
		"check bad.db --metrics m.prom --timeout 1ns":                     exitNoVerdict,
		"check bad.db --metrics m.prom --verify ./missing.sh --members 1": exitNoVerdict,
		"check bad.db --metrics m.prom":                                   exitFailed,
	} {
		t.Run(line, func(t *testing.T) {
			d := newJobDir(t)
			d.write("m.prom", lastNight)
			d.write("bad.db", corruptBackup(d))
			d.run(line, code)
			command := "check"
			if strings.HasPrefix(line, "rehearse") {
				command = "rehearse"
			}
			d.expectSeries("m.prom", `etcd_drill_passed{command="`+command+`",name="m"} 0`)
			if info, err := os.Stat(d.join("m.prom")); err != nil || info.Mode().Perm() != 0o644 {
				t.Errorf("node exporter cannot read the file: got %v, %v; want mode %v", info, err, 0o644)
			}
		})
	}
}

func TestSignalsReplaceTheMetrics(t *testing.T) {
	t.Parallel()
	for signal, code := range map[syscall.Signal]int{syscall.SIGTERM: exitInterrupted, syscall.SIGQUIT: exitNoVerdict} {
		d := newJobDir(t)
		d.write("m.prom", lastNight)
		cmd := d.command("check - --metrics m.prom")
		input, err := cmd.StdinPipe()
		d.check(err)
		d.check(cmd.Start())
		// The write exceeds the pipe's buffer, so it returns only after the command has started to read the backup.
		_, err = input.Write(append([]byte(validBackup(d)), make([]byte, 4<<20)...))
		d.check(errors.Join(err, cmd.Process.Signal(signal)))
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() != code {
			t.Errorf("%s: got %v, want exit code %d", signal, err, code)
		}
		d.expectSeries("m.prom", `etcd_drill_passed{command="check",name="m"} 0`)
	}
}

func TestMetricsNeverOverwriteOtherFiles(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	files := map[string]string{
		"bad.db":   corruptBackup(d),
		"empty.db": "",
		"apt.prom": "apt_upgrades_pending 3\n",
		"notes.md": "Expect this line:\n" + lastNight,
	}
	for name, text := range files {
		d.write(name, text)
	}
	d.check(errors.Join(os.Symlink("bad.db", d.join("link.prom")), syscall.Mkfifo(d.join("pipe.prom"), 0o600)))
	before := d.names()
	for _, line := range []string{
		"check bad.db --metrics bad.db",
		"check --metrics bad.db",
		"check --metrics empty.db",
		"check --metrics missing.db",
		"check empty.db --metrics ./empty.db",
		"check missing.db --metrics missing.db",
		"check bad.db --metrics apt.prom",
		"check bad.db --metrics notes.md",
		"check bad.db --metrics link.prom",
		"check bad.db --metrics pipe.prom",
		"check bad.db --metrics --quiet",
		"check bad.db --metrics EMPTY",
		"check bad.db --metrics-name main",
		"inspect --metrics bad.db",
	} {
		d.run(line, exitUsage)
		for name, text := range files {
			if d.read(name) != text {
				t.Fatalf("%s overwrote %s, want it to still contain %v", line, name, text)
			}
		}
		if after := d.names(); !slices.Equal(after, before) {
			t.Fatalf("%s created a file: %q", line, after)
		}
	}
}

func TestEachJobHasItsOwnSeries(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	d.write("bad.db", corruptBackup(d))
	for _, c := range []struct{ line, file, name string }{
		{"check bad.db", "main.prom", "main"},
		{"check bad.db", "events.prom", "events"},
		{"check bad.db", ".prom", ".prom"},
		{"check bad.db", `a"b.txt`, `a\"b.txt`},
		{"check bad.db --metrics-name m\xe4rz", "main.prom", "m%E4rz"},
		{"check missing.db --metrics-name=prod", "main.prom", "prod"},
	} {
		code := exitFailed
		if strings.Contains(c.line, "missing") {
			code = exitUsage
		}
		d.run(c.line+" --metrics "+d.join(c.file), code)
		d.expectSeries(c.file, `etcd_drill_passed{command="check",name="`+c.name+`"} 0`)
	}
}

func TestMissingPathsGetAHistoryRow(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	d.write("bad.db", corruptBackup(d))
	rows := 0
	for _, c := range []struct {
		line   string
		code   int
		reason string // part of the new row's reason; empty if no row is added
	}{
		{"check missing.db --metrics m.prom", exitUsage, "missing.db"},
		{"check unmounted/backups", exitUsage, "unmounted/backups"},
		{"check https://127.0.0.1:23999 --cacert missing.crt", exitNoVerdict, "missing.crt"},
		{"check bad.db --verify ./missing.sh", exitNoVerdict, "missing.sh"},
		{"check bad.db --typo --metrics m.prom", exitUsage, "--typo"},
		{"check bad.db --typo", exitUsage, ""},
		{"check missing.db --out elsewhere", exitUsage, ""},
		{"check bad.db --metrics m.prom", exitFailed, " "},
	} {
		d.run(c.line, c.code)
		if c.reason != "" {
			rows++
		}
		code := exitNoVerdict
		if c.code == exitFailed {
			code = exitFailed
		}
		runs := d.history(drillsDir, code)
		if len(runs) != rows {
			t.Fatalf("%s: got %d rows, want %d", c.line, len(runs), rows)
		}
		last := runs[rows-1]
		if last.Result == report.Passed || last.At.IsZero() || !strings.Contains(d.run("report .drill", code), c.reason) {
			t.Errorf("%s: got %+v, want a timestamped row that did not pass, with reason %q", c.line, last, c.reason)
		}
		d.run("report "+runs[0].Folder, exitNoVerdict)
	}
	var usageErrors []bool
	for _, run := range d.history(drillsDir, exitFailed) {
		usageErrors = append(usageErrors, run.UsageError)
	}
	if want := []bool{false, true, false, false, true, false}; !slices.Equal(usageErrors, want) {
		t.Errorf("got usage errors %v, want %v: a missing backup in an unattended test is not one", usageErrors, want)
	}
	if !strings.Contains(d.read(".drill/history.html"), "missing.crt") {
		t.Error("the HTML history does not show the reason")
	}
	d.run("check missing.db --metrics m.prom --out runs/1", exitUsage)
	if runs := d.history("runs", exitNoVerdict); len(runs) != 1 || runs[0].Result != report.NoVerdict {
		t.Errorf("got --out history %+v, want one run with result %v", runs, report.NoVerdict)
	}
}
