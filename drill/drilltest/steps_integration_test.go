//go:build integration

package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"
)

func TestAnApplicationMeetsAFullQuota(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.EtcdFlags = "quota-backend-bytes=2000000"
	etcd, client, _ := startSingle(t, spec)
	etcd.Do("fill-quota")
	g.Expect(client.Put(t.Context(), "key", "value")).Error().To(gomega.MatchError(gomega.ContainSubstring("database space exceeded")))
	full := etcd.Backup()
	for _, step := range []string{"compact", "defragment: all", "request: alarm-disarm"} {
		etcd.Do(step)
	}
	g.Expect(client.Put(t.Context(), "key", "value")).Error().NotTo(gomega.HaveOccurred())
	g.Expect(etcd.Backup().Alarms).To(gomega.BeEmpty())
	g.Expect(full.Alarms).NotTo(gomega.BeEmpty())
	etcd.Restore(full)
	g.Expect(client.Put(t.Context(), "key", "value")).Error().NotTo(gomega.HaveOccurred())
	etcd.Finish()
}

func TestAnOversizedPutDoesNotShowThatWritesFail(t *testing.T) {
	spec := smallSpec(t)
	spec.EtcdFlags = "max-request-bytes=3000"
	etcd, _, _ := startSingle(t, spec)
	requireFailure(t, "cannot tell", func() { etcd.Do("expect: no-writes") })
}
