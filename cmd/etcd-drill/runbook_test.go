package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// modifyBackup modifies a backup that has no checksum.
func modifyBackup(t *testing.T, path string, update func(*bolt.Tx) error) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Update(update), db.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestRunbookRequiresMemberNames covers members that joined as learners: etcd 3.5.1 to 3.5.19 stores neither their promotion
// nor their names (etcd-io/etcd#19557). If they were omitted, a three-member cluster would be restored with one member.
func TestRunbookRequiresMemberNames(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	backup{name: "backup.db", values: "abc", member: "m1", unhashed: true}.write(t, dir)
	modifyBackup(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("members")).Put([]byte("0000000000000002"), []byte(`{"id":2,"peerURLs":["http://m2:2380"],"isLearner":true}`))
	})
	cmd := program(t, "runbook", "backup.db")
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // the exit code is checked below
	if code := cmd.ProcessState.ExitCode(); code != exitNoVerdict || strings.Contains(string(out), "snapshot restore") ||
		!strings.Contains(string(out), ": --member NAME=http://m2:2380 --member m1=http://m1:2380\n") {
		t.Errorf("got exit code %d and output\n%s\nwant exitNoVerdict, a --member hint and no restore command", code, out)
	}
}

// TestRunbookCancelsDowngrade covers a restored cluster that would otherwise never finish its next upgrade.
func TestRunbookCancelsDowngrade(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	backup{name: "backup.db", values: "abc", member: "m1", unhashed: true}.write(t, dir)
	modifyBackup(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
		cluster, err := tx.CreateBucket([]byte("cluster"))
		return errors.Join(err, cluster.Put([]byte("downgrade"), []byte(`{"enabled":true,"target-version":"3.6.0"}`)))
	})
	cmd := program(t, "runbook", "backup.db")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "\netcdctl downgrade cancel\n") {
		t.Errorf("got %v\n%s\nwant %q", err, out, "\netcdctl downgrade cancel\n")
	}
}

func TestBackupTooNewForEtcd(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	backup{name: "backup.db", values: "abc", member: "m1", unhashed: true}.write(t, dir)
	modifyBackup(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("meta")).Put([]byte("storageVersion"), []byte("3.7.0"))
	})
	for command, want := range map[string]int{"runbook": exitNoVerdict, "check": exitFailed} {
		cmd := program(t, command, "backup.db", "--etcd", "3.6")
		cmd.Dir = dir
		out, _ := cmd.CombinedOutput() // the exit code is checked below
		if code := cmd.ProcessState.ExitCode(); code != want || !strings.Contains(string(out), "etcd 3.6") ||
			!strings.Contains(string(out), "Restore on etcd 3.7") {
			t.Errorf("%s: unexpected exit code %d, or no advice to restore on etcd 3.7:\n%s", command, code, out)
		}
	}
}
