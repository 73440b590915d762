//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
)

// restoreWithoutWALDir starts members with separate WAL directories, and writes the key "accident" after the backup. It then stops them,
// and restores only their data directories.
func restoreWithoutWALDir(ctx context.Context, token string, names ...string) *outage {
	GinkgoHelper()
	cluster := newOwnCluster(ctx, "http", names...)
	for _, n := range cluster {
		n.flags = append(n.flags, "--wal-dir="+filepath.Join(n.home, "wal"))
	}
	o := startOutage(ctx, cluster)
	for range 10 { // more than the Raft entries that a restart adds
		o.hosts[0].write(ctx, "first")
	}
	Expect(os.Remove(o.backup)).To(Succeed())
	o.saveBackup(ctx)
	o.hosts[0].write(ctx, "accident")
	o.systemctl("stop")
	for _, h := range o.hosts {
		o.restoreByHand(ctx, h, "--initial-cluster-token", token)
	}
	return o
}

func (o *outage) systemctl(verb string) {
	GinkgoHelper()
	for _, h := range o.hosts {
		h.systemctl(verb)
	}
}

// checkRestored compares the cluster with the backup.
func (o *outage) checkRestored(ctx context.Context, code int) (out string) {
	GinkgoHelper()
	p := processUser().run("check", o.backup, "--restored", o.hosts[0].clientURL)
	p.expectExit(ctx, code)
	return string(p.Out.Contents())
}

// With a new token, etcd 3.6 and later exit on the old WAL. With the default one, they apply it again, as etcd 3.5 does with any token.
const defaultToken = "etcd-cluster"

var _ = Describe("a restore by hand", func() {
	DescribeTable("does not pass if etcd has applied the old WAL again", func(ctx SpecContext, code int, names ...string) {
		o := restoreWithoutWALDir(ctx, defaultToken, names...)
		o.systemctl("start")
		o.cluster.expectKeys(ctx, "accident", "first", "ready")
		Expect(o.checkRestored(ctx, code)).To(And(ContainSubstring("old WAL"), Not(MatchRegexp(`Cluster ID: +new`))))

		By("following the advice of diagnose")
		d := o.diagnose(ctx, "a", plainDiagnose)
		Expect(d.Condition).To(Equal(diagnose.BadSettings))
		Expect(o.paste(ctx, "a", alternative(d, "To repeat the restore").Script)).To(BeTrue())
		o.cluster.expectKeys(ctx, "first", "ready")
		o.checkRestored(ctx, 0)
	},
		Entry("on one member", 2, "a"),
		Entry("on three members", Label("nightly"), 1, "a", "b", "c"),
	)

	It("passes after the advice of check --restored", Label("nightly"), func(ctx SpecContext) {
		o := restoreWithoutWALDir(ctx, defaultToken, "a")
		a := o.hosts[0]
		walDir := filepath.Join(a.home, "wal")
		Expect(os.Rename(walDir, walDir+".old")).To(Succeed())
		o.restoreByHand(ctx, a, "--wal-dir", walDir, "--initial-cluster-token", "new")
		o.systemctl("start")
		o.cluster.expectKeys(ctx, "first", "ready")
		o.checkRestored(ctx, 0)
	})

	It("can keep the writes in the old WAL", Label("nightly"), func(ctx SpecContext) {
		o := restoreWithoutWALDir(ctx, defaultToken, "a")
		o.systemctl("start")
		o.cluster.expectKeys(ctx, "accident", "first", "ready")
		Expect(o.paste(ctx, "a", alternative(o.diagnose(ctx, "a", plainDiagnose), "To keep the WAL").Script)).To(BeTrue())
		Expect(o.diagnose(ctx, "a", plainDiagnose).Condition).To(Equal(diagnose.Healthy))
	})

	DescribeTable("gets its own WAL if etcd exits on the old one", Label("nightly"), func(ctx SpecContext, names ...string) {
		o := restoreWithoutWALDir(ctx, "new", names...)
		o.systemctl("start")
		for _, h := range o.hosts {
			Eventually(ctx, h.isRunning).Should(BeFalse())
		}
		o.recover(ctx, "a")
		Expect(o.restored).To(BeFalse())
		o.cluster.expectKeys(ctx, "first", "ready")
		o.checkRestored(ctx, 0)
	},
		Entry("on one member", "a"),
		Entry("on three members", "a", "b", "c"),
	)

	It("is repeated with one token if each host has used its own", Label("nightly"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		o.systemctl("stop")
		for _, h := range o.hosts {
			o.restoreByHand(ctx, h, "--initial-cluster-token", "on-"+h.name)
		}
		o.systemctl("start")
		o.awaitSettled(ctx)
		for _, h := range o.hosts {
			Expect(o.diagnose(ctx, h.name, plainDiagnose).Condition).To(Equal(diagnose.Split))
		}
		Expect(o.transcript.String()).NotTo(Or(ContainSubstring("--plan"), ContainSubstring("--undo")))
		o.recover(ctx, "b")
		o.cluster.expectKeys(ctx, "first")
	})

	It("starts over from a host that it has not reached", Label("nightly"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		o.systemctl("stop")
		o.restoreByHand(ctx, o.hosts[0], "--initial-cluster-token", "new")
		o.hosts[0].systemctl("start")
		o.awaitSettled(ctx)
		Expect(o.paste(ctx, "b", alternative(o.diagnose(ctx, "b", plainDiagnose), "To start over").Script)).To(BeTrue())
		o.recover(ctx, "b")
		o.cluster.expectKeys(ctx, "first")
	})
})
