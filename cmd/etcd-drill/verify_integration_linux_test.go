//go:build integration

package main

import (
	"bufio"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestVerifyScriptDoesNotOutliveKilledRun(t *testing.T) {
	t.Parallel()
	l := newLifeline(t)
	tmp := t.TempDir()
	check := userCommand(t, "check", realSnapshot(t), "--members", "1", "--verify", l.script(t, "echo started >&3; exec sleep 90"))
	check.Env = append(check.Env, "TMPDIR="+tmp)
	if err := check.Start(); err != nil {
		t.Fatal(err)
	}
	_, err := bufio.NewReader(l.reader).ReadString('\n')
	if err := errors.Join(err, check.Process.Kill()); err != nil {
		t.Fatal(err)
	}
	_ = check.Wait() // it was killed
	clean := userCommand(t, "clean")
	clean.Env = check.Env
	requireExit(t, clean, exitPassed)
	l.requireAllExited(t)
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("TMPDIR contains %v (%v), want nothing", left, err)
	}
}

func TestRunDirectoryIsPrivateWithAnyUmask(t *testing.T) {
	t.Parallel()
	cmd := userCommand(t, "check", realSnapshot(t), "--members", "1", "--keep", "all", "--out", "run")
	cmd.Path = "/bin/sh"
	cmd.Args = append([]string{"sh", "-c", `umask 0 && mkdir run && exec "$@"`, "sh"}, cmd.Args...)
	requireExit(t, cmd, exitPassed)
	entries, err := os.ReadDir(filepath.Join(cmd.Dir, "run"))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if info, err := entry.Info(); err != nil || info.Mode()&fs.ModePerm&0o077 != 0 {
			t.Errorf("other users can access %s (%v), want no group or other permissions", entry.Name(), err)
		}
	}
}
