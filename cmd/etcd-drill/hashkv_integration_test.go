//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/linked"
)

// TestSnapshotModifiedByHashkv covers etcdutl hashkv, which modifies the snapshot that it reads.
func TestSnapshotModifiedByHashkv(t *testing.T) {
	t.Parallel()
	binDir := t.TempDir()
	if err := linked.Etcd().Install(binDir); err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile("../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "backup.db")
	if err := os.WriteFile(path, saved, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), filepath.Join(binDir, "etcdutl"), "hashkv", path).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for command, want := range map[string]string{"inspect": "etcdutl hashkv", "runbook": "--skip-hash-check"} {
		if out, err := program(t, command, path).CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: got %v\n%s\nwant a failure that mentions %q", command, err, out, want)
		}
	}
}
