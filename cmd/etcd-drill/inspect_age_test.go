package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

type inspectJSON struct {
	Restore string
	Older   int
	Backups []struct {
		AgeSince  time.Time
		AgeSource string
	}
}

func runInspectJSON(t *testing.T, cmd *exec.Cmd) (found inspectJSON) {
	t.Helper()
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &found)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return found
}

func TestInspectReportsTheAgeSource(t *testing.T) {
	t.Parallel()
	at := time.Now().Add(-12 * time.Hour).Truncate(time.Second)
	name := at.UTC().Format("etcd-20060102T150405Z.db")
	cmd := program(t, "inspect", ".", "-w", "json")
	cmd.Env = append(cmd.Env, "TZ=Asia/Tokyo")
	backup{name: name, values: "abc"}.write(t, cmd.Dir)
	if got := runInspectJSON(t, cmd).Backups[0]; !got.AgeSince.Equal(at) || got.AgeSource != "name" {
		t.Errorf("got %+v, want %s from the name", got, at)
	}
}

func TestInspectHintJoinsASplitBackup(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", ".")
	backup{name: "whole", values: "abc"}.write(t, cmd.Dir)
	shell := func(script string) string {
		t.Helper()
		sh := exec.CommandContext(t.Context(), "sh", "-c", script)
		sh.Dir = cmd.Dir
		sh.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
		out, err := sh.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	shell("split -b 4096 whole etcd.db. && mv whole whole.tmp")
	out, err := cmd.Output()
	_, hint, _ := strings.Cut(string(out), "Join the parts first: ")
	hint, _, _ = strings.Cut(hint, "\n")
	if cmd.ProcessState.ExitCode() != exitNoVerdict || !strings.Contains(hint, "etcd-drill inspect") {
		t.Fatalf("got %v\n%s\nwant exit code %v and a hint containing %q", err, out, exitNoVerdict, "etcd-drill inspect")
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if advice := lines[len(lines)-1]; !strings.Contains(advice, hint) {
		t.Errorf("got the advice %q, want the command that joins the parts", advice)
	}
	// Run the hint with cmp in place of etcd-drill, to compare the joined file with the original. A second run must give the same file.
	for range 2 {
		shell(strings.Replace(hint, "etcd-drill inspect", "cmp whole.tmp", 1))
	}
}

func TestInspectEscapesNames(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", ".")
	backup{name: "a\x1b[2J\nx.db", values: "abcd", member: "m1"}.write(t, cmd.Dir)
	backup{name: "b\x1b[2J\nx.db", values: "abc", member: "m2"}.write(t, cmd.Dir)
	out, err := cmd.CombinedOutput()
	if !strings.Contains(string(out), "x.db") || strings.Contains(string(out), "\x1b") || strings.Contains(string(out), "\nx.db") {
		t.Errorf("got error %v and output %q, want the file names escaped", err, out)
	}
}
