//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
)

// install replaces the node's etcd with a release. The change takes effect when etcd next starts.
func (n *ownNode) install(ctx context.Context, version string) {
	GinkgoHelper()
	built := must(release.Build(ctx, release.Request{Version: version, CacheDir: must(userdir.Cache())}))
	link := filepath.Join(n.home, "installed")
	Expect(os.RemoveAll(link)).To(Succeed())
	Expect(os.Symlink(filepath.Dir(built.Etcd), link)).To(Succeed())
	n.etcd = filepath.Join(link, "etcd")
}

// upgrade restarts the member on a release, and waits until it accepts writes. install must have been called before newUnit.
func (u *unitNode) upgrade(ctx context.Context, version string) {
	GinkgoHelper()
	u.systemctl("stop")
	u.install(ctx, version)
	u.systemctl("start")
	u.awaitWrite(ctx)
}

// awaitWrite repeats a write until the member accepts it. A write can be lost during an election.
func (u *unitNode) awaitWrite(ctx context.Context) {
	GinkgoHelper()
	client := u.client(ctx)
	Eventually(ctx, func() error {
		putCtx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, err := client.Put(putCtx, "ready", "")
		return err
	}).Should(Succeed())
}

// expectKeysOnEveryHost checks that every host runs a voter of one cluster without other members, and has all acknowledged writes.
func (o *outage) expectKeysOnEveryHost(ctx context.Context) {
	GinkgoHelper()
	for _, h := range o.hosts {
		Expect(h.isRunning()).To(BeTrue(), "the member of %s is not running", h.name)
		h.awaitWrite(ctx)
		Expect(must(h.client(ctx).MemberList(ctx)).Members).To(And(HaveLen(len(o.hosts)), HaveEach(HaveField("IsLearner", false))))
	}
	Expect(o.lostWrites(ctx)).To(BeEmpty()) // it also compares the members' keys
}

var _ = Describe("diagnose after an upgrade", Label("nightly"), func() {
	It("has the cluster's version installed on a host that was rolled back", func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a", "b", "c")
		for _, n := range cluster {
			n.install(ctx, "3.5")
		}
		o := startOutage(ctx, cluster)
		a, b, c := o.hosts[0], o.hosts[1], o.hosts[2]
		a.upgrade(ctx, "3.6")
		b.upgrade(ctx, "3.6")
		c.systemctl("stop")
		oldData := tempPath("data")
		Expect(os.CopyFS(oldData, os.DirFS(c.dataDir))).To(Succeed())
		c.upgrade(ctx, "3.6")
		Eventually(ctx, func() string { return must(a.client(ctx).Status(ctx, a.clientURL)).StorageVersion }).
			WithPolling(time.Second).Should(Equal("3.6.0"))
		o.underLoad(ctx, func() {})

		By("rolling back one host's etcd and data")
		c.systemctl("stop")
		wipeData(c)
		Expect(os.Rename(oldData, c.dataDir)).To(Succeed())
		c.install(ctx, "3.5")
		c.systemctl("start")
		Eventually(ctx, c.isRunning).Should(BeFalse())
		a.awaitWrite(ctx)

		d := o.diagnose(ctx, "c", "etcd-drill diagnose --lost c")
		Expect(d.Steps).To(ContainElement(HaveField("Text", ContainSubstring("Install etcd 3.6 there first"))))
		Expect(d.Steps).NotTo(ContainElement(HaveField("Script", ContainSubstring("member remove"))))
		c.install(ctx, "3.6")
		o.recover(ctx, "c") // its WAL lacks entries that it has acknowledged, so the advice may still replace it
		Expect(o.restored).To(BeFalse())
		o.expectKeysOnEveryHost(ctx)
	})
})
