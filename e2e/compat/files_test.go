package compat_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/backupdir"
	"github.com/etcd-drill/etcd-drill/internal/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/replay"
)

// released is the directory with the files that release 0.6.0 wrote or shipped.
const released = "testdata/2a7829e9"

func TestReleasedBackupDirectoryIsPruned(t *testing.T) {
	g := NewWithT(t)
	parent := t.TempDir()
	extract := exec.CommandContext(t.Context(), "tar", "-C", parent, "-xzf", filepath.Join(released, "backup-directory.tar.gz"), "backups")
	g.Expect(extract.CombinedOutput()).To(BeEmpty())
	dir, err := backupdir.Open(t.Context(), filepath.Join(parent, "backups"), func() {})
	g.Expect(err).NotTo(HaveOccurred())
	t.Cleanup(func() { g.Expect(dir.Close()).To(Succeed()) })

	source := backupdir.Source{Cluster: 0xefd3fdd4f7a312fd, Host: "vm"}
	g.Expect(dir.Last(source)).To(And(HaveField("Revision", int64(21)), HaveField("Keys", int64(20)), HaveField("Members", 1)))
	older := filepath.Join(parent, "backups/etcd-20261229T035855Z-efd3fdd4f7a312fd.db")
	g.Expect(dir.Prune(source, backupdir.Policy{Last: 1})).To(HaveField("Deleted", ConsistOf(older)))
	g.Expect(filepath.Join(parent, "backups/etcd-20261229T035902Z-efd3fdd4f7a312fd.db")).To(BeARegularFile())
}

func TestReleasedKnownFindingsAreAccepted(t *testing.T) {
	g := NewWithT(t)
	text, err := os.ReadFile(filepath.Join(released, "known-findings.yaml"))
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(hunt.ParseKnown(text, func(string) bool { return true })).NotTo(BeEmpty())
}

func TestReleasedJSONFieldsRemain(t *testing.T) {
	expectFieldsRemain[diagnose.Diagnosis](t, "diagnose.json")
	expectFieldsRemain[replay.Result](t, "replay.json")
}

// expectFieldsRemain checks that a released document keeps every value when it is decoded into a T and encoded again.
func expectFieldsRemain[T any](t *testing.T, name string) {
	t.Helper()
	g := NewWithT(t)
	before, err := os.ReadFile(filepath.Join(released, name))
	g.Expect(err).NotTo(HaveOccurred())
	var value T
	g.Expect(json.Unmarshal(before, &value)).To(Succeed())
	after, err := json.Marshal(value)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(leaves(g, "", after)).To(ContainElements(leaves(g, "", before)), name)
}

// leaves returns each scalar of a JSON document as PATH=VALUE.
func leaves(g Gomega, path string, document json.RawMessage) (all []string) {
	switch document[0] {
	case '{':
		var fields map[string]json.RawMessage
		g.Expect(json.Unmarshal(document, &fields)).To(Succeed())
		for name, value := range fields {
			all = slices.Concat(all, leaves(g, path+"."+name, value))
		}
	case '[':
		var items []json.RawMessage
		g.Expect(json.Unmarshal(document, &items)).To(Succeed())
		for _, item := range items {
			all = slices.Concat(all, leaves(g, path+"[]", item))
		}
	default:
		all = []string{path + "=" + string(document)}
	}
	return all
}
