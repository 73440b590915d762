//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// skipUnderRace skips a test that limits virtual memory, because the race detector reserves terabytes of it.
func skipUnderRace(t *testing.T) {
	t.Helper()
	info, ok := debug.ReadBuildInfo()
	if ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the race detector cannot start under ulimit -v")
	}
}

func TestResourceLimitGivesNoVerdict(t *testing.T) {
	t.Parallel()
	skipUnderRace(t)
	runbook := writeScript(t, "#!/bin/sh\nexec etcdutl snapshot restore \"$DRILL_BACKUP\" --data-dir restored\n")
	for name, c := range map[string]struct {
		limit string // arguments for ulimit: -v is virtual memory in KiB, -f the file size in blocks, -n the number of open files
		args  []string
	}{
		"etcdutl cannot map the database":   {limit: "-v 8388608"},
		"a runbook cannot map the database": {limit: "-v 8388608", args: []string{"--runbook", runbook}},
		"the worker cannot copy the backup": {limit: "-f 200"},
		"etcdutl cannot allocate the WAL":   {limit: "-f 20000"},
		"etcd has too few file descriptors": {limit: "-n 64"},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := userCommand(t, append([]string{"check", realSnapshot(t), "--members", "1"}, c.args...)...)
			output := requireExit(t, withLimit(cmd, c.limit), exitNoVerdict)
			option, _, _ := strings.Cut(c.limit, " ")
			requireContains(t, strings.Join(strings.Fields(output), " "), "ulimit "+option)
		})
	}
}

func TestDatabaseTooLargeToMapIsNotCorrupt(t *testing.T) {
	t.Parallel()
	skipUnderRace(t)
	dir := t.TempDir()
	backup{name: "db", values: "abc", unhashed: true}.write(t, dir)
	backup{name: "older.db", values: "a", unhashed: true}.write(t, dir)
	if err := os.Truncate(filepath.Join(dir, "db"), 8<<30); err != nil { // a sparse 8 GiB file, twice the limit below
		t.Fatal(err)
	}
	// The newer database cannot be mapped. That is no reason to fall back to the older one.
	output := requireExit(t, withLimit(userCommand(t, "runbook", dir), "-v 4194304"), exitNoVerdict)
	requireContains(t, output, "ulimit -v")
}

func TestCorruptBackupFailsUnderResourceLimit(t *testing.T) {
	t.Parallel()
	skipUnderRace(t)
	data, err := os.ReadFile(realSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 1
	path := filepath.Join(t.TempDir(), "corrupt.db")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	requireExit(t, userCommand(t, "check", path), exitFailed)
	requireExit(t, withLimit(userCommand(t, "check", path), "-v 8388608"), exitFailed)
}

// withLimit makes the command run after `ulimit LIMIT`.
func withLimit(cmd *exec.Cmd, limit string) *exec.Cmd {
	cmd.Path = "/bin/sh"
	cmd.Args = append([]string{"sh", "-c", "ulimit " + limit + ` && exec "$@"`, "sh"}, cmd.Args...)
	return cmd
}

// requireContains fails the test unless the output contains the text.
func requireContains(t *testing.T, output, text string) {
	t.Helper()
	if !strings.Contains(output, text) {
		t.Fatalf("%q is missing; got output\n%.4000s\nwant it to contain %q", text, output, text)
	}
}
