package scenarios_test

import (
	"maps"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

// An alarm blocks all writes before the quorum is killed. The snapshot stores the alarm under the ID of an old member, so the restored
// cluster starts with the alarm even if its cause has been fixed.
var _ = Describe("quorum killed, alarm raised", Label("etcd", "disaster:quorum-killed-alarmed", "size:3"), func() {
	DescribeTable("the restored cluster serves reads, and rejects writes until the alarm is disarmed",
		func(ctx SpecContext, raise, alarm string) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3}, "--quota-backend-bytes=8000000")
			etcd.Do(raise)
			etcd.Do("expect: no-writes")

			etcd.Inject(faults.Kill(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			snapshot := etcd.Backup()

			etcd.RestoreWithoutBump(snapshot) // checks a read and a put on every member, and then disarms the alarm
			Expect(etcd).To(HaveIntactKeyspace())
			report := etcd.Finish()
			Expect(snapshot.Alarms).To(HaveEach(HaveField("Member", BeElementOf(slices.Collect(maps.Values(report.Identity.OldMembers))))))
			Expect(report.Plan.Warnings).To(ContainElement(ContainSubstring("served reads, but rejected writes until the %s alarm", alarm)))
			Expect(report.Verdict.Hazards).To(ContainElement(HaveField("Text", ContainSubstring("alarm is disarmed"))))
		},
		Entry("NOSPACE, restored with a larger quota", Label("via:larger-quota", "issue:etcd#9992", "issue:etcd#17318"), "fill-quota", "NOSPACE"),
		Entry("CORRUPT", Label("via:snapshot", "nightly"), "request: alarm-corrupt", "CORRUPT"),
	)
})
