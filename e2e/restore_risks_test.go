//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/ops/restore"
)

// awaitPeerAPI waits until a member responds to its peers, which does not need quorum.
func (n *ownNode) awaitPeerAPI(ctx context.Context) {
	GinkgoHelper()
	Eventually(ctx, func() (probe.Sighting, error) { return probe.Credentials{}.IdentifyPeer(ctx, n.peerURL) }).ShouldNot(BeZero())
}

var _ = Describe("restore --yes accepts no risk:", func() {
	It("a wrong --name, and a second plan while the first node waits", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b", "c")
		a, b, c := cluster[0], cluster[1], cluster[2]
		cluster.stop(ctx)
		c.wipe()
		a.expectRefusal(ctx, 2, restore.ErrOtherMemberData, backup, "--name", "b")

		line := a.restored(ctx, backup).line()
		a.start()
		a.awaitPeerAPI(ctx)
		b.expectRefusal(ctx, 2, restore.ErrSecondPlan, backup)
		c.expectRefusal(ctx, 2, restore.ErrSecondPlan, backup, "--dry-run")

		By("running the command that the first node printed")
		for _, n := range cluster[1:] {
			n.restored(ctx, line...)
			n.start()
		}
		cluster.expectKeys(ctx, "before")
	})

	It("v2 API keys, and a corrupt database", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		database := must(os.ReadFile(filepath.Join(a.dataDir, "member/snap/db")))
		copy(database[48:], "ZZZZZZZZ") // in the first meta page
		a.expectRefusal(ctx, 2, restore.ErrCorruptDatabase, a.put("copy.db", database))

		a.wipe()
		Expect(os.CopyFS(a.dataDir, os.DirFS("../recovery/testdata/v2-etcd-3.5.35"))).To(Succeed())
		a.expectRefusal(ctx, 2, restore.ErrV2Keys, backup)
		a.restored(ctx, backup, "--force")
		a.start()
		cluster.expectKeys(ctx, "before")
	})
})
