//go:build integration

package observe

import (
	"testing"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestMain(m *testing.M) { loadtest.Main(m) }

// A member's last sighting can predate its death. Close may ignore that member only if its cluster has been replaced.
func TestCloseAfterAnOutdatedSighting(t *testing.T) {
	const deadCluster identity.ClusterID = 1
	for name, isReplaced := range map[string]bool{"of a replaced cluster": true, "of the current cluster": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := NewWithT(t)
			running, dead := loadtest.StartMember(t), loadtest.StartMember(t)
			dead.Kill(t)
			client := running.Dial(t)
			status, err := client.Status(t.Context(), running.URL())
			g.Expect(err).NotTo(HaveOccurred())
			runningCluster := identity.ClusterID(status.Header.ClusterId)
			urls := []string{running.URL()}
			o, err := Open(t.Context(), Options{Endpoints: urls, After: urls, Cluster: runningCluster, RunID: "run"})
			g.Expect(err).NotTo(HaveOccurred())
			o.cancel()
			o.background.Wait()
			o.machine.probes = map[string]probeResult{running.URL(): {cluster: runningCluster}, dead.URL(): {cluster: deadCluster}}

			if isReplaced {
				g.Expect(o.Close(t.Context())).To(Succeed())
			} else {
				o.machine.current = &lineage{cluster: deadCluster}
				g.Expect(o.Close(t.Context())).To(MatchError(ContainSubstring("remove the keys")))
			}
			g.Expect(client.Get(t.Context(), "etcd-drill/", clientv3.WithPrefix())).To(HaveField("Kvs", BeEmpty()))
		})
	}
}
