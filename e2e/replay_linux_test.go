//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
)

var _ = Describe("replay on a member's disk", Label("nightly"), func() {
	It("does not use the space that the running member needs", func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a")
		a := cluster[0]
		small := filepath.Dir(tempPath("small"))
		mountForSpec("tmpfs", small, "tmpfs", "size=300m,mode=700") // enough for the WALs of the member and of the temporary etcd
		a.dataDir = filepath.Join(small, "data")
		backup := cluster.startAndSave(ctx)
		a.env = append(a.env, "TMPDIR="+small)
		for _, mode := range []string{"--list", "--save=" + filepath.Join(small, "out.db")} {
			p := a.call("replay", backup, a.dataDir, mode)
			p.expectExit(ctx, 2)
			Expect(p.message()).To(ContainSubstring(diskspace.ErrLow.Error()))
			Expect(os.ReadDir(small)).To(HaveLen(1))
		}
		a.write(ctx, "still running")
	})
})
