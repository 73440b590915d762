package main

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// lastNight is the metrics file of a test that passed.
const lastNight = "# TYPE etcd_drill_passed gauge\netcd_drill_passed{command=\"check\"} 1\n"

// jobDir is the working directory of a nightly job.
type jobDir struct {
	t    *testing.T
	path string
}

func newJobDir(t *testing.T) jobDir { return jobDir{t: t, path: t.TempDir()} }

func (d jobDir) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d jobDir) join(name string) string { return filepath.Join(d.path, name) }

func (d jobDir) write(name, text string) {
	d.t.Helper()
	d.check(os.WriteFile(d.join(name), []byte(text), 0o600))
}

func (d jobDir) read(name string) string {
	d.t.Helper()
	text, err := os.ReadFile(d.join(name))
	d.check(err)
	return string(text)
}

func (d jobDir) names() []string {
	d.t.Helper()
	names, err := fs.Glob(os.DirFS(d.path), "*")
	d.check(err)
	return names
}

// command returns etcd-drill with the words of line as its arguments. The word EMPTY stands for an empty argument.
func (d jobDir) command(line string) *exec.Cmd {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.TrimPrefix(args[i], "EMPTY")
	}
	cmd := program(d.t, args...)
	cmd.Env = append(cmd.Env, envRuntime+"=process", envEtcd+"=", envActions+"=", envSummary+"=", envOutput+"=",
		"ETCD_DRILL_STATE_DIR="+cmd.Dir, "HOME="+d.path, "ETCD_DRILL_CACHE_DIR="+filepath.Join(cmd.Dir, "cache"))
	cmd.Dir = d.path
	return cmd
}

// run runs a command line, checks its exit code and returns its output.
func (d jobDir) run(line string, want int) string {
	d.t.Helper()
	return d.expectExit(d.command(line), want)
}

func (d jobDir) expectExit(cmd *exec.Cmd, want int) string {
	d.t.Helper()
	out, err := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != want {
		d.t.Fatalf("%q: got exit code %d (%v), want %d:\n%s", cmd.Args[1:], code, err, want, out)
	}
	return string(out)
}

func (d jobDir) expectSeries(file, want string) {
	d.t.Helper()
	if text := d.read(file); !slices.Contains(strings.Split(text, "\n"), want) {
		d.t.Errorf("%q does not contain %s:\n%s", file, want, text)
	}
}

func validBackup(d jobDir) string {
	d.t.Helper()
	scratch := newJobDir(d.t)
	backup{name: "valid.db", values: "abc", member: "a"}.write(d.t, scratch.path)
	return scratch.read("valid.db")
}

func corruptBackup(d jobDir) string {
	d.t.Helper()
	data := []byte(validBackup(d))
	data[len(data)-1] ^= 1
	return string(data)
}

func TestHelpAndDryRunsDoNotChangeMetrics(t *testing.T) {
	t.Parallel()
	for line, code := range map[string]int{
		"check missing.db --metrics m.prom --help":         exitPassed,
		"check -h --metrics m.prom":                        exitPassed,
		"check --metrics m.prom --help-all":                exitPassed,
		"__complete check --metrics m.prom":                exitPassed,
		"rehearse --dry-run --metrics m.prom":              exitPassed,
		"rehearse --dry-run --members 10 --metrics m.prom": exitUsage,
		"check -- --metrics m.prom":                        exitUsage,
	} {
		d := newJobDir(t)
		d.write("m.prom", lastNight)
		d.run(line, code)
		if d.read("m.prom") != lastNight || len(d.names()) != 1 {
			t.Errorf("%s changed the directory: got files %q and metrics\n%s\nwant only the metrics file, with\n%v",
				line, d.names(), d.read("m.prom"), lastNight)
		}
	}
}

func TestMetricsFollowSymbolicLinks(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	d.check(errors.Join(os.Mkdir(d.join("collector"), 0o700), os.Symlink("collector/m.prom", d.join("m.prom"))))
	for range 2 { // the target does not exist the first time
		d.run("check missing.db --metrics m.prom", exitUsage)
		d.expectSeries("collector/m.prom", `etcd_drill_passed{command="check",name="m"} 0`)
	}
}

func TestUnwritableMetricsAreReportedWithTheResult(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	d.write("bad.db", corruptBackup(d))
	for line, code := range map[string]int{
		"check bad.db --metrics missing/m.prom":     exitFailed,
		"check bad.db --metrics .":                  exitFailed,
		"check missing.db --metrics missing/m.prom": exitUsage,
	} {
		if out := d.run(line, code); !strings.Contains(out, "write --metrics") {
			t.Errorf("%s does not report the file:\n%s\nwant %q", line, out, "write --metrics")
		}
	}
}

func TestHistoryRowsOmitCredentials(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	d.run("check s3://user:hunter2@bucket/etcd.db?signature=hunter2 --metrics m.prom", exitUsage)
	d.run("check --password hunter2 --metrics m.prom", exitUsage)
	d.check(filepath.WalkDir(d.join(drillsDir), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		if bytes.Contains(text, []byte("hunter2")) {
			t.Errorf("%s contains the password", path)
		}
		return err
	}))
}

func TestMissingBackupSetsTheGitHubOutputs(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	cmd := d.command("check missing.db --out run")
	cmd.Env = append(cmd.Env, envOutput+"=outputs")
	d.expectExit(cmd, exitUsage)
	d.expectSeries("outputs", "result=unproved")
}

func TestInspectCleansUpIfItsOutputIsClosed(t *testing.T) {
	t.Parallel()
	d := newJobDir(t)
	temp := newJobDir(t)
	d.write("a.db", validBackup(d))
	reader, writer, err := os.Pipe()
	d.check(err)
	d.check(reader.Close())
	cmd := d.command("inspect a.db")
	cmd.Env = append(cmd.Env, "TMPDIR="+temp.path)
	cmd.Stderr = writer
	if err := errors.Join(cmd.Run(), writer.Close()); err != nil || len(temp.names()) > 0 {
		t.Errorf("got error %v and temporary files %q, want neither", err, temp.names())
	}
}
