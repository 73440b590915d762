//go:build integration && nightly

package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestAnApplicationKeepsItsURLAcrossAReplacement(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.RestoreEtcd = release.Default
	spec.EtcdFlags = "strict-reconfig-check=false"
	etcd, client, _ := startSingle(t, spec)
	g.Expect(client.Put(t.Context(), "key", "value")).Error().NotTo(gomega.HaveOccurred())
	g.Expect(etcd.Do("upgrade: {members: all, by: replacement}")).To(gomega.Equal([]string{"m1", "m2"}))
	requireFailure(t, "already runs the last build", func() { etcd.Do("upgrade: all") })
	etcd.Do("downgrade: all")
	list, err := client.MemberList(t.Context())
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(list.Members).To(gomega.ConsistOf(gomega.And(gomega.HaveField("Name", "m2"), gomega.HaveField("ClientURLs", client.Endpoints()))))
	etcd.Finish()
}
