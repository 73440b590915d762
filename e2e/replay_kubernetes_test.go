//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/backups/replay"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

var _ = Describe("replay of a Kubernetes cluster", Label("kubernetes"), func() {
	It("lists a deleted definition and its objects as one row, which recovers them all", func(ctx SpecContext) {
		if os.Getenv(envAPIServer) == "" {
			needs.Missing(GinkgoT(), "a kube-apiserver in "+envAPIServer)
		}
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		k := kubernetesCluster{Client: startAPIServer(ctx, []string{a.clientURL}, "")}
		k.create(ctx, crdPath, strings.Replace(relicCRD, "scope: Cluster", "scope: Namespaced", 1))
		namespaces := []string{"north", "south", "west"}
		for _, name := range namespaces {
			k.create(ctx, "/api/v1/namespaces", fmt.Sprintf("metadata: {name: %s}", name))
			k.create(ctx, "/apis/shop.example/v1/namespaces/"+name+"/relics", "{apiVersion: shop.example/v1, kind: Relic, metadata: {name: r}}")
		}
		relics := func() (keys []string) {
			for key := range keysAndValues(ctx, a.client(ctx)) {
				if strings.Contains(key, "/relics") {
					keys = append(keys, key)
				}
			}
			return keys
		}
		before := relics()
		Expect(before).To(HaveLen(len(namespaces) + 1))
		must(k.Send(ctx, http.MethodDelete, crdPath+"/relics.shop.example", "", nil))
		Eventually(ctx, relics).Should(BeEmpty())

		p := a.call("replay", backup, a.dataDir, "--list", "-w", "json")
		p.expectExit(ctx, 0)
		var listing replay.Result
		Expect(json.Unmarshal(p.Out.Contents(), &listing)).To(Succeed())
		var row replay.Deletion
		Expect(listing.Deletions).To(ContainElement(HaveField("Definition", "relics.shop.example"), &row))
		Expect(row.Keys).To(Equal(len(before)))

		saved := a.replay(ctx, 0, backup, a.dataDir, "--before-revision", fmt.Sprint(row.BeforeRevision))
		cluster.stop(ctx)
		a.restored(ctx, saved.File)
		a.start()
		Expect(relics()).To(ConsistOf(before))
	})
})
