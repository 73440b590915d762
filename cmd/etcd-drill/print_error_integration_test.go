//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

func TestNamesCannotControlTheTerminal(t *testing.T) {
	t.Parallel()
	const name = "a\nINJECTED\x1b[2J\r\xe4"
	for _, args := range [][]string{
		{"runbook", name + ".bad"},
		{"runbook", name + ".dir"},
		{"runbook", name + ".missing://"},
		{"runbook", "backup.db", "--for", name},
		{"inspect", name + ".bad", name + ".dir"},
		{"inspect", "."},
		{"check", name + ".bad", "--runtime", "process", "--out", name + ".out"},
		{"check", name + ".dir", "--runtime", "process"},
		{"check", "backup.db", "--out=" + name + ".bad"},
		{"report", name + ".bad"},
		{"report", name + ".dir"},
		{name + ".bad"},
	} {
		t.Run(shell.Escape(strings.Join(args, " ")), func(t *testing.T) {
			t.Parallel()
			cmd := program(t, args...)
			cmd.Env = append(cmd.Env, "ETCD_DRILL_STATE_DIR="+t.TempDir())
			backup{name: "backup.db", values: "abc", member: "m1"}.write(t, cmd.Dir)
			if err := os.Mkdir(filepath.Join(cmd.Dir, name+".dir"), 0o700); err != nil {
				t.Skipf("this file system does not allow the name: %v", err)
			}
			for _, path := range []string{name + ".bad", filepath.Join(name+".dir", name+".db")} {
				backup{name: path, values: "abc", member: "m1"}.write(t, cmd.Dir)
				if err := os.Truncate(filepath.Join(cmd.Dir, path), 9000); err != nil {
					t.Fatal(err)
				}
			}
			out, _ := cmd.CombinedOutput() // most of these fail
			if !strings.Contains(string(out), "INJECTED") {
				t.Errorf("the output does not mention the name:\n%s", out)
			}
			for line := range strings.SplitSeq(string(out), "\n") {
				if !shell.IsPrintable(line) || strings.HasPrefix(line, "INJECTED") {
					t.Errorf("the name is not escaped in the line %q", line)
				}
			}
		})
	}
}
