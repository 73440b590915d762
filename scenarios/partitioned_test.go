package scenarios_test

import (
	"context"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// A network partition splits the cluster. All members keep running and remain reachable by clients.
var _ = Describe("partition", Label("etcd", "disaster:partition"), func() {
	DescribeTable("loses no acknowledged write when no side has a quorum",
		func(ctx SpecContext, size int, groups []int, wantMatrix []string) {
			fault := faults.Partition(groups...)
			skipUnlessSupported(ctx, fault)
			d := openDrill(ctx, drill.Spec{Members: size, Fault: "partition", Lose: fault.Target()})

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, fault))
			Expect(outage).To(HaveLostQuorum())
			Expect(connectivityMatrix(ctx, cluster, outage)).To(Equal(wantMatrix))

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the cluster must continue to accept writes")
			written := must(load.Stop(ctx))

			By("verifying the data")
			verdict := must(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Loss.Writes).To(BeZero())
		},
		Entry("3 members, 1+1+1", Label("size:3", "kube", "fault:partition", "containers"), 3, []int{1, 1}, []string{"1--", "-1-", "--1"}),
		Entry("5 members, 2+2+1", Label("size:5", "full"), 5, []int{2, 1}, []string{"11---", "11---", "--11-", "--11-", "----1"}),
	)

	DescribeTable("leaves the majority accepting writes, and the minority catches up",
		func(ctx SpecContext, size, minority int, wantMatrix []string) {
			fault := faults.Partition(minority)
			skipUnlessSupported(ctx, fault)
			d := openDrill(ctx, drill.Spec{Members: size, Fault: "partition", Lose: fault.Target()})

			By("starting the cluster")
			cluster := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, cluster, fault))
			Expect(outage).To(HaveKeptQuorum())
			Expect(connectivityMatrix(ctx, cluster, outage)).To(Equal(wantMatrix))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed(), "the majority must continue to accept writes")

			By("healing the fault")
			Expect(d.Heal(ctx, outage)).To(Succeed())
			written := must(load.Stop(ctx))

			By("verifying the data")
			Expect(must(d.VerifyHealed(ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: cluster}))).To(BeIntact())
		},
		Entry("3 members, 2+1", Label("size:3", "containers"), 3, 1, []string{"11-", "11-", "--1"}),
		Entry("5 members, 3+2", Label("size:5", "full"), 5, 2, []string{"111--", "111--", "111--", "---11", "---11"}),
	)
})

// connectivityMatrix returns one row and one column per member, with the survivors first. A cell is "1" if the row's member can connect to
// the column's member, and "-" otherwise.
func connectivityMatrix(ctx context.Context, cluster *harness.Cluster, outage *drill.Outage) (matrix []string) {
	GinkgoHelper()
	var survivors, victims []*harness.Member
	for _, m := range cluster.Members() {
		if slices.Contains(outage.Victims, m.Name()) {
			victims = append(victims, m)
		} else {
			survivors = append(survivors, m)
		}
	}
	ordered := append(survivors, victims...)
	for _, m := range ordered {
		line := ""
		for _, reaches := range must(m.Reaches(ctx, ordered)) {
			line += map[bool]string{true: "1", false: "-"}[reaches]
		}
		matrix = append(matrix, line)
	}
	return matrix
}
