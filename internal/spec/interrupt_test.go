package spec

import (
	"errors"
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
		wantErr   string // a substring of the expected error
	}{
		{InterruptRestore, recovery.RouteRestore, faults.Quorum, ""},
		{InterruptRestore, recovery.RouteSeed, faults.All, "adding members"},
		{InterruptRestore, recovery.RouteForce, faults.Quorum, ""},
		{InterruptRestore, recovery.RouteReplace, faults.Minority, "adding members"},
		{InterruptRestore, recovery.RouteRestart, faults.All, "--recovery restart"},
		{InterruptRunbook, recovery.RouteRestore, faults.Quorum, ""},
		{InterruptRunbook, recovery.RouteForce, faults.Quorum, "--interrupt runbook requires a recovery method"},
	} {
		spec := DefaultSpec()
		spec.Interrupt = c.interrupt
		spec.Route = c.route
		spec.Lose = c.lose
		spec.Backup = Before
		err := spec.Check()
		if c.wantErr == "" && err != nil || c.wantErr != "" && (err == nil || !strings.Contains(err.Error(), c.wantErr)) {
			t.Errorf("--interrupt %s, %s: got %v, want %q", c.interrupt, c.route, err, c.wantErr)
		}
	}
}

func TestCheckInterruptOptions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Spec)
		valid  bool
	}{
		"old data without an interruption": {change: func(s *Spec) { s.Interrupt, s.OldData = "", true }},
		"old data for etcdutl":             {change: func(s *Spec) { s.OldData = true }},
		"old data for a user's runbook":    {change: func(s *Spec) { s.Runbook, s.OldData = "restore.sh", true }, valid: true},
		"old data for the printed runbook": {change: func(s *Spec) { s.Interrupt, s.OldData = InterruptRunbook, true }, valid: true},
		"separate WAL for etcdutl":         {change: func(s *Spec) { s.SeparateWAL = true }},
		"separate WAL for a runbook":       {change: func(s *Spec) { s.Runbook, s.SeparateWAL = "restore.sh", true }, valid: true},
	} {
		spec := DefaultSpec()
		spec.Interrupt = InterruptRestore
		spec.Backup = Before
		c.change(&spec)
		if err := spec.Check(); c.valid && err != nil || !c.valid && !errors.Is(err, ErrUsage) {
			t.Errorf("%s: got %v, want valid: %t", name, err, c.valid)
		}
	}
}
