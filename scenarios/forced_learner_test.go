package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The cluster has a learner when the quorum is lost. After --force-new-cluster, the learner must not remain in the member list.
var _ = Describe("quorum killed in a cluster with a learner", Label("etcd", "disaster:quorum-killed-beside-a-learner"), func() {
	It("after --force-new-cluster, the survivor is the only member and keeps the cluster ID",
		Label("issue:etcd#12285", "issue:etcd#20893", "issue:etcd#20055", "via:force-new-cluster", "size:3"), func(ctx SpecContext) {
			d := openDrill(ctx, drill.Spec{Members: 3, Fault: "kill", Lose: faults.Quorum, Route: recovery.RouteForce}, "--snapshot-count=100")

			By("starting the cluster")
			voters := must(d.Start(ctx))
			survivor, members := forceWithLearner(ctx, d, voters)
			Expect(members).To(ConsistOf(survivor))
		})
})

// forceWithLearner adds a learner, kills the quorum, and restarts the survivor with --force-new-cluster. It returns the survivor's name
// and the names in its member list.
func forceWithLearner(ctx context.Context, d *drill.Drill, voters *harness.Cluster) (name string, members []string) {
	GinkgoHelper()
	seats := must(harness.NewLayout(voters.Site(), 4, "")).Seats

	By("adding a learner")
	grown := must(voters.Add(ctx, harness.Addition{
		Seat: seats[3], Via: "m1", Learner: true, Generation: 1, Within: timeout,
	}))
	learner := must(grown.Member("m4"))
	Expect(learner.Start(ctx)).To(Succeed())
	defer func() { _, _ = learner.Kill(ctx) }() // it may be down already
	probe := must(learner.AwaitLed(ctx, timeout))
	probe.Close()

	By("starting the workload")
	load := must(d.StartLoad(ctx, voters, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())

	By("injecting the fault")
	outage := must(d.Inject(ctx, voters, faults.Kill(faults.Quorum)))
	Expect(outage).To(HaveLostQuorum())
	survivor := must(d.BestSurvivor(ctx, outage))
	must(load.Stop(ctx))
	must(learner.Kill(ctx))

	By("stopping the remaining members")
	down := must(d.StopAll(ctx, outage))

	By("planning the recovery")
	plan := must(d.PlanForce(down, survivor.Name()))
	plan.Joining = nil // no other member is added
	plan.Steps = stepsBefore(plan.Steps, recovery.DoErase)

	By("running the recovery plan")
	alone := must(d.Follow(ctx, plan, voters))
	Expect(alone.ID()).To(Equal(voters.ID()))
	return survivor.Name(), memberNames(ctx, must(alone.Member(survivor.Name())))
}

// memberNames returns the names in the member list as reported by m.
func memberNames(ctx context.Context, m *harness.Member) []string {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // all requests have completed
	var names []string
	for _, member := range must(client.MemberList(ctx)).Members {
		names = append(names, member.Name)
	}
	return names
}
