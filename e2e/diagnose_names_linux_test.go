//go:build e2e

package e2e

import (
	"net"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/sys/pki"
)

var _ = Describe("diagnose with host names in the member list and the peer certificates", Label("nightly"), func() {
	It("has the other members started if the first to boot advertises its address", func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a", "b", "c")
		for _, n := range cluster {
			listener := must(new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0"))
			n.peerURL = "https://" + strings.Replace(listener.Addr().String(), "127.0.0.1", "localhost", 1)
			Expect(listener.Close()).To(Succeed())
		}
		authority := must(pki.NewAuthority("peers"))
		for _, n := range cluster {
			pair := must(authority.Member(n.name, "localhost"))
			n.flags = []string{
				"--initial-cluster=" + cluster.memberList(), "--peer-trusted-ca-file=" + n.put("ca.pem", authority.Certificate()),
				"--peer-cert-file=" + n.put("cert.pem", pair.Certificate), "--peer-key-file=" + n.put("key.pem", pair.Key),
			}
		}
		o := startOutage(ctx, cluster)
		o.underLoad(ctx, func() {})
		for _, h := range o.hosts {
			h.crash(ctx)
			h.set("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + strings.Replace(h.peerURL, "localhost", "127.0.0.1", 1))
		}
		o.hosts[2].systemctl("start")
		o.awaitSettled(ctx)

		Expect(o.diagnose(ctx, "c", plainDiagnose).Condition).To(Equal(diagnose.MembersDown))
		o.recover(ctx, "c")
		Expect(o.seen).NotTo(ContainElement(diagnose.Certificates))
		o.expectKeysOnEveryHost(ctx)
	})
})
