package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// writeSnapshotWithKey writes a snapshot of the member cp1 that contains key.
func writeSnapshotWithKey(t *testing.T, dir, key string) {
	t.Helper()
	path := filepath.Join(dir, "backup.db")
	backup{name: "backup.db", values: "abc", member: "cp1", unhashed: true}.write(t, dir)
	modifyBackup(t, path, func(tx *bolt.Tx) error {
		const revision = 5 // "abc" occupies revisions 2 to 4
		record, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte(key), CreateRevision: revision, ModRevision: revision, Version: 1})
		return errors.Join(err, tx.Bucket([]byte("key")).Put(encodeMainRevision(revision), record))
	})
	appendSnapshotChecksum(t, path)
}

// expectInOrder checks that text contains all parts in this order, ignoring how it is wrapped.
func expectInOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	rest := strings.NewReplacer(" \\\n  ", " ", "\n# ", " ").Replace(text)
	for _, part := range parts {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("%q is missing or out of order in\n%s", part, text)
		}
	}
}

func TestRunbookDetectsTheDistribution(t *testing.T) {
	t.Parallel()
	for key, want := range map[string][]string{
		"/registry/pods/kube-system/etcd-cp1":         {"etcdutl snapshot restore", "crictl ps"},
		"/registry/pods/kube-system/etcd-manager-cp1": {"--initial-cluster-state=existing", "systemctl stop etcd"},
		"/kubernetes.io/namespaces/openshift-etcd":    {"every control-plane host", "/disable-etcd.sh", "/cluster-restore.sh"},
		"/registry/clusterroles/system:talos-nodes":   {"dedicated ETCD partition", "bootstrap --recover-from=backup.db\n"},
	} {
		cmd := program(t, "runbook", "backup.db")
		writeSnapshotWithKey(t, cmd.Dir, key)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		expectInOrder(t, string(out), want...)
		for line := range strings.Lines(string(out)) {
			unsplittable := strings.HasPrefix(line, "drill=") || strings.Contains(line, "unsupportedConfigOverrides")
			if utf8.RuneCountInString(line) > shell.Width+1 && !unsplittable {
				t.Errorf("%s: line is longer than %d columns: %s", key, shell.Width, line)
			}
		}
	}
}

func TestRunbookWithADatabaseCopy(t *testing.T) {
	t.Parallel()
	for distribution, want := range map[string]int{"k3s": exitNoVerdict, "openshift": exitNoVerdict, "talos": exitPassed} {
		cmd := program(t, "runbook", "copy.db", "--for", distribution)
		backup{name: "copy.db", values: "abc", unhashed: true}.write(t, cmd.Dir)
		out, _ := cmd.Output() // the exit code is checked below
		code := cmd.ProcessState.ExitCode()
		if code != want || (want == exitPassed) != strings.Contains(string(out), " --recover-skip-hash-check") {
			t.Errorf("%s: got exit code %d, want %d, with steps only if they skip the hash check\n%s", distribution, code, want, out)
		}
	}
}
