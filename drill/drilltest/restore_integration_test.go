//go:build integration

package drilltest_test

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestRestoreCorruptLeavesTheClusterAsItIs(t *testing.T) {
	g := NewWithT(t)
	etcd, client, _ := startSingle(t, drill.DefaultSpec())
	backup := etcd.Backup()
	before := value(client.Put(t.Context(), "key", "value")).Header

	observed := etcd.RestoreCorrupt(backup)

	g.Expect(strings.Split(observed, "\n")).To(ConsistOf(ContainSubstring("snapshot missing hash"), ContainSubstring("expected sha256")))
	after := value(client.Get(t.Context(), "key")).Header
	g.Expect(after).To(And(HaveField("ClusterId", before.ClusterId), HaveField("Revision", before.Revision)))
}

func TestRestoreWithBumpsUnlessToldNotTo(t *testing.T) {
	g := NewWithT(t)
	etcd, client, _ := startSingle(t, drill.DefaultSpec())
	saved := value(client.Put(t.Context(), "key", "saved")).Header.Revision
	backup := etcd.Backup()
	seen := value(client.Put(t.Context(), "key", "lost")).Header.Revision

	etcd.RestoreWith(backup, drilltest.RestoreOptions{NoBump: true})
	g.Expect(client.Get(t.Context(), "key")).To(HaveField("Header.Revision", saved))

	etcd.RestoreWith(backup, drilltest.RestoreOptions{})
	g.Expect(client.Get(t.Context(), "key")).To(HaveField("Header.Revision", BeNumerically(">", seen)))
}
