package scenarios_test

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// The restored cluster is lost as well, and only a backup of that cluster remains.
var _ = Describe("lost twice", Label("etcd", "disaster:lost-twice"), func() {
	It("the second restore creates another new cluster with all the data of the first",
		Label("issue:k3s#2301", "issue:k3s#2337", "via:snapshot", "size:1", "nightly"), func(ctx SpecContext) {
			etcd := startCluster(ctx, 1)
			write := func(prefix string) {
				client := connect(etcd)
				for i := range 10 {
					must(client.Put(ctx, fmt.Sprint(prefix, i), prefix))
				}
			}
			hashKV := func(revision int64) *clientv3.HashKVResponse {
				return must(connect(etcd).HashKV(ctx, etcd.Endpoint("m1"), revision))
			}

			By("losing and restoring the original cluster")
			write("before")
			backup := etcd.Backup()
			write("lost")
			original := hashKV(0)
			etcd.Inject(faults.Kill(faults.All))
			Expect(etcd).To(HaveLostQuorum())
			etcd.RestoreWithoutBump(backup)

			By("losing and restoring the restored cluster")
			write("between")
			backup = etcd.Backup()
			first := hashKV(backup.RestorePoint)
			etcd.Inject(faults.Kill(faults.All))
			etcd.RestoreWithoutBump(backup) // fails unless the cluster has the planned ID

			second := hashKV(backup.RestorePoint)
			Expect(second.Header.ClusterId).NotTo(BeElementOf(original.Header.ClusterId, first.Header.ClusterId))
			Expect(second.Hash).To(Equal(first.Hash))
			Expect(must(connect(etcd).Get(ctx, "between", clientv3.WithPrefix())).Kvs).To(HaveLen(10))
		})
})
