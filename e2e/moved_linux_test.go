//go:build e2e

package e2e

import (
	"context"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/ops/restore"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// moveAll gives every stopped member new addresses. The member list in their data keeps the old ones.
func (c ownCluster) moveAll(ctx context.Context) {
	GinkgoHelper()
	for _, n := range c {
		n.peerURL = "http://" + must(loopback.FreeAddress(ctx))
		n.clientURL = "http://" + must(loopback.FreeAddress(ctx))
	}
}

// startMoved returns three members that run at new addresses without quorum, of which c lacks writes. Only the given settings have been
// updated besides the addresses to listen on.
func startMoved(ctx context.Context, settings func(*outage, *unitNode) []string) *outage {
	GinkgoHelper()
	o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
	o.underLoad(ctx, func() {
		o.hosts[2].systemctl("stop")
		o.awaitWrites(ctx, 60)
		o.hosts[0].crash(ctx)
		o.hosts[1].crash(ctx)
	})
	o.cluster.moveAll(ctx)
	for _, h := range o.hosts {
		for _, setting := range append(settings(o, h), "ETCD_LISTEN_PEER_URLS="+h.peerURL, "ETCD_LISTEN_CLIENT_URLS="+h.clientURL) {
			h.set(setting)
		}
		h.systemctl("start")
	}
	o.awaitSettled(ctx)
	return o
}

func advertised(_ *outage, h *unitNode) []string {
	return []string{"ETCD_INITIAL_ADVERTISE_PEER_URLS=" + h.peerURL, "ETCD_ADVERTISE_CLIENT_URLS=" + h.clientURL}
}

// listed leaves the old client URL in place, which saves diagnose the wait for a member that serves no clients.
func listed(o *outage, h *unitNode) []string {
	return []string{"ETCD_INITIAL_ADVERTISE_PEER_URLS=" + h.peerURL, "ETCD_INITIAL_CLUSTER=" + o.cluster.memberList()}
}

// diagnoseMoved diagnoses a host, and checks that its member runs without quorum at a known revision.
func (o *outage) diagnoseMoved(ctx context.Context, host string) (d diagnose.Diagnosis) {
	GinkgoHelper()
	d = o.diagnose(ctx, host, plainDiagnose)
	local := d.Members[slices.IndexFunc(d.Members, func(m diagnose.Member) bool { return m.Local })]
	Expect(local).To(And(HaveField("State", diagnose.NoQuorum), HaveField("Revision", BeNumerically(">", 1))))
	return d
}

var _ = Describe("after all members have got new addresses", Label("nightly"), func() {
	DescribeTable("diagnose's advice recovers every write", func(ctx SpecContext, settings func(*outage, *unitNode) []string) {
		o := startMoved(ctx, settings)
		var d diagnose.Diagnosis
		for _, h := range o.hosts {
			d = o.diagnoseMoved(ctx, h.name)
			archive := alternative(d, "Archive them")
			Expect(archive).To(And(HaveField("Script", Not(BeEmpty())), HaveField("Alternative", false)))
			Expect(o.paste(ctx, h.name, archive.Script)).To(BeTrue())
		}
		d = o.diagnose(ctx, "c", alternative(d, "on the last host").Script)
		Expect(alternative(d, "Stop etcd on the other hosts").Text).NotTo(BeEmpty())
		o.hosts[0].systemctl("stop")
		o.hosts[1].systemctl("stop")
		for _, h := range o.hosts {
			h.set("ETCD_ADVERTISE_CLIENT_URLS=" + h.clientURL)
		}
		step := alternative(d, "restore this member")
		o.hasMoved = strings.Contains(step.Text, "MEMBERS") // the operator sets it only when told to
		Expect(o.paste(ctx, "c", step.Script)).To(BeTrue())
		for _, h := range o.hosts {
			h.write(ctx, "restored")
		}
		o.expectLoss(ctx, nothing)
	},
		Entry("with an updated --initial-cluster", listed),
		Entry("with the old --initial-cluster", advertised),
	)

	It("diagnose finds a member that still advertises its old address", func(ctx SpecContext) {
		o := startMoved(ctx, func(*outage, *unitNode) []string { return nil })
		Expect(o.paste(ctx, "a", alternative(o.diagnoseMoved(ctx, "a"), "rchive them").Script)).To(BeTrue())
	})

	It("restore refuses because quorum is unknown, until the members have been stopped", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b", "c")
		for _, n := range cluster {
			n.kill()
		}
		cluster.moveAll(ctx)
		cluster[:2].start()
		for _, n := range cluster[:2] {
			Eventually(ctx, (&unitNode{n}).listens).Should(BeTrue())
		}
		args := []string{backup, "--member", cluster.memberList()}
		cluster[2].expectRefusal(ctx, 2, restore.ErrQuorumUnknown, args...)

		cluster[:2].stop(ctx)
		line := cluster[2].restored(ctx, args...).line()
		cluster[0].restored(ctx, line...)
		cluster[1].restored(ctx, line...)
		cluster.start()
		cluster.expectKeys(ctx, "before")
	})
})
