//go:build e2e

package e2e

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// runStepsAsRoot is runSteps with local processes, for steps with disk or network faults.
func runStepsAsRoot(steps string, args ...string) *invocation {
	GinkgoHelper()
	needs.Root(GinkgoT())
	return processUser().runSteps(steps, args...)
}

var _ = Describe("the clients' figures", Label("nightly"), func() {
	It("include a failover that the last step causes while a member is slow", func(ctx SpecContext) {
		p := runStepsAsRoot("slow-disk: {members: follower, delay: 5ms}; partition: leader", "--rto", "800ms")
		p.expectExit(ctx, 1)
		Expect(p.report().Clients.Elected).NotTo(BeEmpty())
		Expect(p.report().Clients.LongestGap.AtLeast).To(BeFalse())
	})

	It("meet no RTO if only the final healing ends the gap", func(ctx SpecContext) {
		p := processUser().runSteps("fill-quota", "--members", "1", "--rto", "1h", "--etcd-flag", "quota-backend-bytes=2000000")
		p.expectExit(ctx, 2)
		Expect(p.report().Clients.LongestGap.AtLeast).To(BeTrue())
		Expect(p.report().Spec.EtcdFlags).To(ConsistOf("quota-backend-bytes=2000000"))
	})

	It("count slow writes as latency, and not as a gap", func(ctx SpecContext) {
		p := runStepsAsRoot("slow-network: {members: all, delay: 600ms}; wait: 15s; expect: writes", "--rto", "8s",
			"--etcd-flag", "election-timeout=5000", "--etcd-flag", "heartbeat-interval=500")
		p.expectExit(ctx, 0)
		Expect(p.report().Scenario.Steps[1].Clients.MedianLatency).To(BeNumerically(">", time.Second))
	})

	It("include the wait steps of an outage", func(ctx SpecContext) {
		p := processUser().runSteps("kill: all; wait: 8s; heal: all", "--members", "1")
		p.expectExit(ctx, 0)
		Expect(p.report().Clients.LongestGap.Duration).To(BeNumerically(">", 8*time.Second))
	})

	It("show that an ordinary client keeps using an isolated leader", func(ctx SpecContext) {
		p := runStepsAsRoot("partition: leader; wait: 15s", "--auth")
		p.expectExit(ctx, 0)
		clients := p.report().Clients
		Expect(clients.Ordinary.Reads.Failed).To(BeNumerically(">", clients.Ordinary.Reads.Sent/10))
		Expect(clients.Ordinary.Failures).To(ContainElement(HaveField("Length()", BeNumerically(">", clients.LongestGap.Duration))))
		Expect(string(p.Out.Contents())).To(MatchRegexp(`failed, for at least \S+ after step 1 \(partition: leader\)`))
	})

	It("follow the members with the ordinary client", func(ctx SpecContext) {
		p := processUser().runSteps("add: m2; add: m3; remove: m1; wait: 12s", "--members", "1")
		p.expectExit(ctx, 0)
		// Until the election, the members forward writes to the removed leader. Those fail only when they time out.
		leaders := p.report().Clients.Measurements[0].Leaders
		lastTimeout := leaders[len(leaders)-1].From.Add(load.Patience)
		ordinary := p.report().Clients.Ordinary
		Expect(ordinary.Pending).To(BeZero())
		Expect(ordinary.Failures).NotTo(ContainElement(HaveField("To", BeTemporally(">", lastTimeout.Add(time.Second)))))
	})
})
