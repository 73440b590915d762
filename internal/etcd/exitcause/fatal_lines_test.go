package exitcause

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// The lines come from etcd 3.7, and are followed by thousands of irrelevant lines.
func TestFatalLines(t *testing.T) {
	const chatter = `{"level":"info","ts":"2026-12-21T13:37:00Z","msg":"ready to serve client requests"}` + "\n"
	for logged, want := range map[string][]string{
		chatter: nil,
		`{"level":"fatal","msg":"discovery failed","error":"listen tcp 127.0.0.1:2380: bind: address already in use"}` + "\n": {
			"m1.log: fatal: discovery failed: listen tcp 127.0.0.1:2380: bind: address already in use",
		},
		"panic: failed to recover v3 backend from snapshot\n\ngoroutine 1 [running]:\n": {
			"m1.log: panic: failed to recover v3 backend from snapshot",
		},
		"flag provided but not defined: -x\nUsage:\n":              {"m1.log: flag provided but not defined: -x"},
		"Error: unknown flag: --data-dir\n":                        {"m1.log: Error: unknown flag: --data-dir"},
		"panic: a\nError: unhealthy cluster\npanic: b\npanic: c\n": {"m1.log: panic: b", "m1.log: panic: c"},
	} {
		log := filepath.Join(t.TempDir(), "m1.log")
		text := []byte(chatter + logged)
		for range 5000 {
			text = append(text, chatter...)
		}
		if err := os.WriteFile(log, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := FatalLines(log); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", logged, got, want)
		}
	}
}

func TestShellError(t *testing.T) {
	for last, isError := range map[string]bool{
		"/a/restore.sh: 20: etcdutll: not found":         true,
		"mv: cannot stat 'a': No such file or directory": true,
		"+ echo password: not found":                     false,
		"ls: a: Permission denied\nthe password is 1234": false,
		"": false,
	} {
		output := "restoring\n" + last + "\n"
		if got := ShellError(output, true); isError && got != last || !isError && got != "" {
			t.Errorf("%q: got %q, want an error: %t", last, got, isError)
		}
		if got := ShellError(output, false); got != "" {
			t.Errorf("%q: got %q for a script that has succeeded", last, got)
		}
	}
}

func TestShellErrorFindsAnUnsetVariableAnywhere(t *testing.T) {
	for _, line := range []string{
		"restore.sh: line 3: BACKUP: unbound variable",
		"/my runbooks/restore.sh: line 3: $1: unbound variable",
		"restore.sh: 3: backup: parameter not set",
		"restore.sh: 3: BACKUP: parameter not set or null",
		"restore.sh: line 3: backup: parameter null or not set",
		"restore.sh: line 3: BACKUP: must name the snapshot",
		"restore.sh:3: BACKUP: parameter not set",
	} {
		for _, hasFailed := range []bool{true, false} {
			if got := ShellError("restoring\n"+line+"\ncleaning up\n", hasFailed); got != line {
				t.Errorf("got %q, want %q", got, line)
			}
		}
	}
}
