package spec

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckInterrupt(t *testing.T) {
	for _, c := range []struct {
		interrupt Interruption
		route     recovery.Route
		lose      faults.Target
		refused   string // a substring of the expected error
	}{
		{InterruptRestore, recovery.RouteRestore, faults.All, ""},
		{InterruptRestore, recovery.RouteSeed, faults.All, "adding members"},
		{InterruptRestore, recovery.RouteForce, faults.Quorum, ""},
		{InterruptRestore, recovery.RouteReplace, faults.Minority, "adding members"},
		{InterruptRestore, recovery.RouteRestart, faults.All, "--recovery restart"},
		{InterruptRunbook, recovery.RouteRestore, faults.All, ""},
		{InterruptRunbook, recovery.RouteForce, faults.Quorum, "--interrupt runbook restores every member"},
	} {
		spec := DefaultSpec()
		spec.Interrupt = c.interrupt
		spec.Route = c.route
		spec.Lose = c.lose
		spec.Backup = Before
		err := spec.Check()
		if c.refused == "" && err != nil || c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("--interrupt %s, %s: got %v, want %q", c.interrupt, c.route, err, c.refused)
		}
	}
}
