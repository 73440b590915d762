package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

var _ = Describe("a member that exits while it is being read", Label("etcd"), func() {
	It("ends the read", func(ctx SpecContext) {
		d := openDrill(ctx, smallSpec(faults.Quorum, recovery.SavedSnapshot, drill.Before))
		cluster := must(d.Start(ctx))
		// The reads stop after their first request, until the backup has been read. That never happens, so only the exit can end them.
		reader := collect.Reader{Dir: artifacts.Folder(d.Folder()), TempDir: tempPath("read"), SourceRead: make(chan struct{})}
		result := make(chan error, 1)
		go func() {
			_, err := reader.Members(ctx, cluster, collect.ReadPoint{Revision: 1}, func(int) verify.Extent { return verify.KeysOnly })
			result <- err
		}()
		_, keyspace := reader.Dir.DataFiles("m3")
		Eventually(ctx, keyspace).Should(BeAnExistingFile())
		must(must(cluster.Member("m3")).Kill(ctx))

		Eventually(ctx, result).Should(Receive(MatchError(ContainSubstring("read member m3"))))
	})
})
