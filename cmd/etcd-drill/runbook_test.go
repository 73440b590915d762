package main

import (
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// change changes a backup without a checksum.
func change(t *testing.T, path string, update func(*bolt.Tx) error) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Update(update), db.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestMembersWithoutNamesAreAskedFor is about members that joined as learners: etcd 3.5.1 to 3.5.19 stores neither that they were promoted
// nor their names (etcd-io/etcd#19557). Without them a cluster of three would come back with one member.
func TestMembersWithoutNamesAreAskedFor(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	backup{name: "backup.db", values: "abc", member: "m1", unhashed: true}.write(t, dir)
	change(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("members")).Put([]byte("0000000000000002"), []byte(`{"id":2,"peerURLs":["http://m2:2380"],"isLearner":true}`))
	})
	cmd := program(t, "runbook", "backup.db")
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // the exit code tells
	if code := cmd.ProcessState.ExitCode(); code != exitCannotRun || strings.Contains(string(out), "snapshot restore") ||
		!strings.Contains(string(out), ": --member NAME=http://m2:2380 --member m1=http://m1:2380\n") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

// TestTheStepsAreThoseOfTheDistribution has a key that only this distribution writes.
func TestTheStepsAreThoseOfTheDistribution(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"/registry/pods/kube-system/etcd-cp1":         "\nmkdir -p /etc/kubernetes/stopped && mv /etc/kubernetes/manifests/*.yaml ",
		"/registry/pods/kube-system/etcd-manager-cp1": "\n# 2. Put --initial-cluster-state=existing into the unit of etcd ",
		"/kubernetes.io/namespaces/openshift-etcd":    "cp backup.db chosen/snapshot.db && cp backup.tar.gz chosen/ && sudo ",
		"/registry/clusterroles/system:talos-nodes":   "\ntalosctl -n IP bootstrap --recover-from=backup.db\n",
	} {
		dir := t.TempDir()
		backup{name: "backup.db", values: "abc", member: "cp1", unhashed: true}.write(t, dir)
		change(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
			record, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte(key), CreateRevision: 5, ModRevision: 5, Version: 1})
			revision := append(binary.BigEndian.AppendUint64(nil, 5), '_', 0, 0, 0, 0, 0, 0, 0, 0)
			return errors.Join(err, tx.Bucket([]byte("key")).Put(revision, record))
		})
		cmd := program(t, "runbook", "backup.db")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains("\n"+string(out), want) {
			t.Errorf("%s: %v\n%s\nwant %q", key, err, out, want)
		}
	}
}

// TestK3sGetsAFullPath is about k3s, which changes to a folder of its own before it reads a path.
func TestK3sGetsAFullPath(t *testing.T) {
	t.Parallel()
	const snapshot = "k3s-snapshot"
	folder, err := filepath.Abs("../../recovery/testdata")
	if err != nil {
		t.Fatal(err)
	}
	full := filepath.Join(folder, snapshot)
	for path, want := range map[string]string{snapshot: `"$PWD"/` + snapshot, full: full} {
		cmd := program(t, "runbook", path)
		cmd.Dir = folder
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--cluster-reset-restore-path="+want+" && ") {
			t.Errorf("%s: %v\n%s", path, err, out)
		}
	}
}

// sudo takes the place of sudo -E /usr/local/bin/cluster-restore.sh FOLDER, and prints the files that this script of OpenShift restores.
const sudo = `#!/bin/sh
cat "$(ls -vd "$3"/static_kuberesources*.tar.gz | tail -1)" "$(ls -vd "$3"/snapshot*.db | tail -1)"
`

func TestOpenShiftRestoresTheChosenBackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for day, values := range map[string]string{"10": "abc", "17": "abcd"} {
		backup{name: "snapshot_2026-12-" + day + "_160000.db", values: values, member: "cp1"}.write(t, dir)
		resources := filepath.Join(dir, "static_kuberesources_2026-12-"+day+"_160000.tar.gz")
		if err := os.WriteFile(resources, []byte("resources of day "+day), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "sudo"), []byte(sudo), 0o700); err != nil { //nolint:gosec // a program
		t.Fatal(err)
	}
	want, err := os.ReadFile(filepath.Join(dir, "snapshot_2026-12-10_160000.db"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := program(t, "runbook", "snapshot_2026-12-10_160000.db")
	cmd.Dir = dir
	steps, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	shell := exec.CommandContext(t.Context(), "sh", "-e")
	shell.Dir, shell.Env, shell.Stdin = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH")}, strings.NewReader(string(steps))
	if out, err := shell.Output(); err != nil || string(out) != "resources of day 10"+string(want) {
		t.Errorf("%v\n%s\n%d bytes", err, steps, len(out))
	}
}

// TestABackupOfTheMiddleOfADowngradeIsTakenOutOfIt is about a restored cluster that would never finish its next upgrade.
func TestABackupOfTheMiddleOfADowngradeIsTakenOutOfIt(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	backup{name: "backup.db", values: "abc", member: "m1", unhashed: true}.write(t, dir)
	change(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
		cluster, err := tx.CreateBucket([]byte("cluster"))
		return errors.Join(err, cluster.Put([]byte("downgrade"), []byte(`{"enabled":true,"target-version":"3.6.0"}`)))
	})
	cmd := program(t, "runbook", "backup.db")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "\netcdctl downgrade cancel\n") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestABackupThatTheVersionDoesNotStartOnFails(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	backup{name: "backup.db", values: "abc", member: "m1", unhashed: true}.write(t, dir)
	change(t, filepath.Join(dir, "backup.db"), func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("meta")).Put([]byte("storageVersion"), []byte("3.7.0"))
	})
	for command, want := range map[string]int{"runbook": exitCannotRun, "check": exitDamaged} {
		cmd := program(t, command, "backup.db", "--etcd", "3.6")
		cmd.Dir = dir
		out, _ := cmd.CombinedOutput() // the exit code tells
		if code := cmd.ProcessState.ExitCode(); code != want || !strings.Contains(string(out), "not on 3.6: ") ||
			!strings.Contains(string(out), "restore on etcd 3.7") {
			t.Errorf("%s: exit code %d\n%s", command, code, out)
		}
	}
}

// TestThePageShowsTheStepsOfToday has the page's own command, and another token.
func TestThePageShowsTheStepsOfToday(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "\n$ etcd-drill ")
	typed, rest, _ := strings.Cut(rest, "\n")
	shown, _, _ := strings.Cut(rest, "```")
	cmd := program(t, strings.Fields(typed)...)
	saved, err := os.ReadFile("../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	if err = errors.Join(err, os.WriteFile(filepath.Join(cmd.Dir, "backup.db"), saved, 0o600)); err != nil {
		t.Fatal(err)
	}
	token := regexp.MustCompile("drill-[0-9a-f]{32}")
	if out, err := cmd.Output(); err != nil || token.ReplaceAllString(string(out), "") != token.ReplaceAllString(shown, "") {
		t.Errorf("%v\n%s\nThe page shows\n%s", err, out, shown)
	}
}
