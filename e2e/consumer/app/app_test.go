// Package app_test uses the fixture module with Ginkgo.
package app_test

import (
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/docs/examples/myapp"
	"github.com/etcd-drill/etcd-drill/fixture"
)

func TestApp(t *testing.T) {
	RegisterFailHandler(Fail)
	RunSpecs(t, "app")
}

var _ = Describe("an application", func() {
	It("survives a restore", func() {
		etcd := fixture.Start(GinkgoTB())
		app := myapp.Start(clientv3.Config{Endpoints: etcd.Endpoints()})
		defer app.Stop()
		Expect(app.SetRoute("old")).To(Succeed())
		etcd.Do("backup: nightly")
		Expect(app.SetRoute("lost")).To(Succeed())
		Eventually(app.Route, "1m").Should(Equal("lost"))
		etcd.Do("wipe: all")
		etcd.Do("wait: 2s")                                   // a real restore takes minutes
		etcd.Do("restore: {name: nightly, bump: 1000000000}") // fails unless the keyspace is intact and the cluster ID is new
		Eventually(app.Route, "1m").Should(Equal("old"))
	})
})

// ../../fixture_test.go expects these specs to fail at the lines that have a "want" comment.
var _ = Describe("a spec that fails", func() {
	It("at a step", func() {
		etcd := fixture.Start(GinkgoTB(), "--members=1")
		etcd.Do("kil: m1") // want Did you mean kill
	})

	It("in its cleanup", func() {
		etcd := fixture.Start(GinkgoT(), "--members=1") // want verify the cluster
		client, err := clientv3.New(clientv3.Config{Endpoints: etcd.Endpoints()})
		Expect(err).NotTo(HaveOccurred())
		defer client.Close()
		Expect(client.UserAdd(client.Ctx(), "root", "unknown to etcd-drill")).Error().NotTo(HaveOccurred())
		Expect(client.UserGrantRole(client.Ctx(), "root", "root")).Error().NotTo(HaveOccurred())
		Expect(client.AuthEnable(client.Ctx())).Error().NotTo(HaveOccurred())
	})
})
