//go:build e2e && nightly

package owncode_test

import (
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestWALsAreCopiedOnlyForTheUsersCode(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	etcd := drilltest.Start(t, smallSpec(t, 3))
	etcd.StartWorkload()
	copies := filepath.Join(etcd.Backup().Path, "../../wals")
	doAll(etcd, "wipe: m1; replace: m1")
	g.Expect(copies).NotTo(BeADirectory())

	etcd.UseBackup(save)
	etcd.Do("wipe: m2")
	g.Expect(copies).To(BeADirectory())
	etcd.Restore(etcd.Backup()) // code that no restore uses has no verdict
}
