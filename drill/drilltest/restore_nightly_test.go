//go:build integration && nightly

package drilltest_test

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestRestoreWithSelectsTheBuild(t *testing.T) {
	g := NewWithT(t)
	spec := drill.DefaultSpec()
	spec.Etcd, spec.RestoreEtcd = "3.6", "3.7"
	etcd, client, _ := startSingle(t, spec)
	backup := etcd.Backup()

	etcd.RestoreWith(backup, drilltest.RestoreOptions{OriginalEtcd: true})
	g.Expect(client.Status(t.Context(), etcd.Endpoint("m1"))).To(HaveField("Version", HavePrefix("3.6.")))

	etcd.RestoreWith(backup, drilltest.RestoreOptions{})
	g.Expect(client.Status(t.Context(), etcd.Endpoint("m1"))).To(HaveField("Version", HavePrefix("3.7.")))
}
