//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
)

var _ = Describe("etcd-drill restore as a runbook", Label("soak"), func() {
	for _, disaster := range spec.Disasters() {
		It("passes the disaster "+disaster.Name, func(ctx SpecContext) {
			if disaster.Fault == "lose-power" {
				require("disk faults", faultydisk.Unable())
			}
			expectRestorePasses(ctx, disaster.Name)
		})
	}

	// The states that an interrupted restore may leave: on old data, on old data with a separate WAL, and on an empty host.
	oldDataStates := []evidence.EndingKind{evidence.OldData, evidence.Complete}
	separateWALStates := []evidence.EndingKind{evidence.OldData, evidence.Refused, evidence.Complete}
	emptyHostStates := []evidence.EndingKind{evidence.Refused, evidence.Complete}
	DescribeTable("leaves no unsafe state when it is interrupted, and finishes when it is run again", Serial, expectSafeInterruptions,
		Entry("by a kill on an empty host", "", emptyHostStates),
		Entry("by a power loss on an empty host", "", emptyHostStates, "--fault", "lose-power"),
		Entry("by a kill on old data", stateNew, oldDataStates, "--old-data"),
		Entry("by a kill with a separate WAL", stateNew, separateWALStates, "--old-data", "--separate-wal"),
		Entry("by a power loss with a separate WAL", stateNew, separateWALStates, "--old-data", "--separate-wal", "--fault", "lose-power"),
	)
})
