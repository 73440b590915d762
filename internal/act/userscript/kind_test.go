package userscript

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestInheritedVariables(t *testing.T) {
	t.Setenv("ETCD_BACKUP_DIR", "backups")
	t.Setenv("ETCDCTL_CACERT", "ca.pem")
	for kind, want := range map[Kind]string{Recovery: ",", Check: "backups,", App: "backups,", Command: "backups,ca.pem"} {
		script := shellScript(t, `test "$ETCD_BACKUP_DIR,$ETCDCTL_CACERT" = `+want)
		script.Kind = kind
		if result, err := script.Run(t.Context()); err != nil || !result.Success() {
			t.Errorf("kind %d: got exit code %d, %v; want the values %q", kind, result.Code(), err, want)
		}
	}
}

func TestDroppedVariablesAreNamedIfMentioned(t *testing.T) {
	for _, name := range []string{"ETCD_BACKUP_DIR", "ETCD_BACKUP", "ETCD_PREFIX", "BUCKET"} {
		t.Setenv(name, "made-up")
	}
	script := filepath.Join(t.TempDir(), "save.sh")
	if err := os.WriteFile(script, []byte("#!/bin/sh\necho ${ETCD_BACKUP_DIR:-/tmp} $ETCD_PREFIX $ETCD_UNSET $BUCKET\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	note := DroppedNote("--backup-command", []string{script})
	if !strings.Contains(note, `--backup-command "env ETCD_BACKUP_DIR=VALUE ETCD_PREFIX=VALUE /`) || strings.Contains(note, "made-up") {
		t.Errorf("got %q, want the two variables without their values", note)
	}
	if note := DroppedNote("--backup-command", []string{"/usr/bin/env", "ETCD_BACKUP_DIR=a", "ETCD_PREFIX=b", script}); note != "" {
		t.Errorf("got %q for variables that are passed on purpose", note)
	}
}
