package consumer

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// TestRun runs the kinds of rehearsal that the command line has. drilltest.Run fails the test unless the drill passes.
func TestRun(t *testing.T) {
	cases := []struct {
		name          string
		needs         string // a fault whose requirements apply
		onlyProcesses bool   // drilltest selects local processes, whatever the environment says
		change        func(*drill.Spec)
	}{
		{"lose-power", "lose-power", false, func(s *drill.Spec) { s.Fault = "lose-power" }},
		{"replay", "damage", false, func(s *drill.Spec) {
			s.Fault = "damage"
			s.Lose = faults.All
			s.Route = recovery.RouteReplay
			s.Backup = drill.Before
		}},
		{"runbook", "kill", true, func(s *drill.Spec) { s.Runbook = "../../docs/examples/runbooks/restore.sh" }},
		{"crash-point", "lose-power", true, func(s *drill.Spec) {
			s.Members = 1
			s.Route = recovery.RouteRestart
			s.Interrupt = "defragmentation"
			s.InterruptAt = "rename:member/snap/db.tmp.*"
		}},
	}
	onEachRuntime(t, func(t *testing.T, runtime host.Choice) {
		for _, c := range cases {
			t.Run(c.name, func(t *testing.T) {
				want := runtime
				if c.onlyProcesses {
					want = host.Process
				}
				skipUnlessPromised(t, want, c.needs)
				t.Parallel()
				spec := drill.DefaultSpec()
				spec.Keys = 200
				spec.Workers = 8
				c.change(&spec)
				report := drilltest.Run(t, spec)
				if report.Runtime.Name != string(want) || report.Outage == nil || report.Outage.Fault != spec.Fault {
					t.Errorf("got the outage %+v on the runtime %s, want %s on %s", report.Outage, report.Runtime.Name, spec.Fault, want)
				}
			})
		}
	})
}
