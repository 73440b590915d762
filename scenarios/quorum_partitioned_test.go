package scenarios_test

import (
	"context"
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// A network partition splits the cluster. All members keep running and remain reachable by clients.
var _ = Describe("partition", Label("etcd", "disaster:partition"), func() {
	DescribeTable("loses no acknowledged write when no side has a quorum",
		func(ctx SpecContext, size int, groups []int, wantMatrix []string) {
			partition := faults.Partition(groups...)
			etcd := startWorkload(ctx, drill.Spec{Members: size, Fault: "partition", Lose: partition.Target()})

			etcd.Inject(partition)
			Expect(etcd).To(HaveLostQuorum())
			Expect(connectivityMatrix(ctx, etcd, size)).To(Equal(wantMatrix))

			etcd.Heal()
			etcd.Do("writes: 100")
			report := etcd.Finish()
			Expect(report.Verdict).To(BeIntact())
			Expect(report.Verdict.Loss.Writes).To(BeZero())
		},
		Entry("3 members, 1+1+1", Label("size:3", "kube", "fault:partition", "containers"), 3, []int{1, 1}, []string{"1--", "-1-", "--1"}),
		Entry("5 members, 2+2+1", Label("size:5", "nightly"), 5, []int{2, 1}, []string{"11---", "11---", "--11-", "--11-", "----1"}),
	)

	DescribeTable("leaves the majority accepting writes, and the minority catches up",
		func(ctx SpecContext, size, minority int, wantMatrix []string) {
			partition := faults.Partition(minority)
			etcd := startWorkload(ctx, drill.Spec{Members: size, Fault: "partition", Lose: partition.Target()})

			etcd.Inject(partition)
			Expect(etcd).To(HaveKeptQuorum())
			Expect(connectivityMatrix(ctx, etcd, size)).To(Equal(wantMatrix))
			etcd.Do("writes: 100")

			etcd.Heal()
			Expect(etcd.Finish().Verdict).To(BeIntact())
		},
		Entry("3 members, 2+1", Label("size:3", "nightly"), 3, 1, []string{"11-", "11-", "--1"}),
		Entry("5 members, 3+2", Label("size:5", "nightly"), 5, 2, []string{"111--", "111--", "111--", "---11", "---11"}),
	)
})

// connectivityMatrix returns one row and one column per member, with the survivors first. A cell is "1" if the row's member can connect to
// the column's member, and "-" otherwise.
func connectivityMatrix(ctx context.Context, etcd *drilltest.Cluster, size int) (matrix []string) {
	GinkgoHelper()
	var survivors, victims []*harness.Member
	for n := 1; n <= size; n++ {
		if m := etcd.Member(fmt.Sprint("m", n)); slices.Contains(etcd.Outage().Victims, m.Name()) {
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
