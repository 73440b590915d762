//go:build integration && nightly

package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// latin1 is a file name that is not valid UTF-8.
const latin1 = "m\xe4rz"

func TestPathsNeedNotBeUTF8(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), latin1)
	backups := filepath.Join(dir, "backups")
	if err := os.MkdirAll(backups, 0o700); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(realSnapshot(t))
	if err != nil {
		t.Fatal(err)
	}
	var archive bytes.Buffer
	entries := tar.NewWriter(&archive)
	err = entries.WriteHeader(&tar.Header{Name: latin1 + "/" + latin1 + ".db", Size: int64(len(data)), Mode: 0o600, Format: tar.FormatGNU})
	_, writeErr := entries.Write(data)
	err = errors.Join(err, writeErr, entries.Close(),
		os.WriteFile(filepath.Join(dir, latin1+".tar"), archive.Bytes(), 0o600),
		os.WriteFile(filepath.Join(backups, latin1+"-1.db"), data, 0o600),
		os.WriteFile(filepath.Join(backups, latin1+"-2.db"), data, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"inspect", "backups/" + latin1 + "-1.db"},
		{"inspect", latin1 + ".tar"},
		{"check", "backups", "--members", "1", "--out", latin1},
		{"report", latin1},
	} {
		cmd := userCommand(t, args...)
		cmd.Dir = dir
		cmd.Env = append(cmd.Env, "TMPDIR="+dir, "ETCD_DRILL_STATE_DIR="+filepath.Join(dir, "state"))
		requireExit(t, cmd, exitPassed)
	}
}
