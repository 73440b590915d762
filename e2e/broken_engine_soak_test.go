//go:build e2e && soak

package e2e

import (
	"fmt"
	"maps"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/recovery"
)

var _ = Describe("a broken engine", Label("soak"), func() {
	specs := map[string]drill.Spec{
		"a restore":        engineSpec("wipe", faults.Quorum, recovery.RouteRestore, recovery.SavedSnapshot),
		"a forced cluster": engineSpec("kill", faults.Quorum, recovery.RouteForce, recovery.DBCopy),
		"a replacement":    engineSpec("wipe", faults.Minority, recovery.RouteReplace, recovery.DBCopy),
		"a restart":        engineSpec("pause", faults.Quorum, recovery.RouteRestart, recovery.DBCopy),
	}
	for _, name := range slices.Sorted(maps.Keys(specs)) {
		spec := specs[name]
		Describe("during "+name, Ordered, ContinueOnFailure, func() {
			var calls []engineCall
			BeforeAll(func(ctx SpecContext) {
				var healthy drill.Report
				healthy, calls = rehearseOn(ctx, spec, engineCall{})
				Expect(healthy.Result()).To(Equal(report.Passed))
			})
			for _, phase := range enginePhases() {
				// The recovery methods share the phases before the fault and after the verification.
				shared := []drill.EventName{
					artifacts.EventStarting, artifacts.EventReady, artifacts.EventSaving, artifacts.EventOwnCheck, artifacts.EventUsing,
				}
				if spec.Route != recovery.RouteRestore && slices.Contains(shared, phase) {
					continue
				}
				It(fmt.Sprintf("never causes FAILED, whichever call breaks after the event %q", phase), func(ctx SpecContext) {
					var blamed []string
					for _, call := range slices.DeleteFunc(slices.Clone(calls), func(c engineCall) bool { return c.phase != phase }) {
						if result, _ := rehearseOn(ctx, spec, call); result.Result() == report.Failed {
							blamed = append(blamed, fmt.Sprintf("%s: %+v", call.kind, result.Verdict.Findings))
						}
					}
					Expect(blamed).To(BeEmpty())
				})
			}
		})
	}
})
