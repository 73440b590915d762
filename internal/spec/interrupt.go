package spec

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// Interruption names a recovery that is interrupted.
type Interruption string

// The recoveries that can be interrupted.
const (
	InterruptRestore Interruption = "restore" // etcdutl snapshot restore into the data directory, or the runbook of the user
	InterruptRunbook Interruption = "runbook" // the commands of a Runbook
)

// checkInterrupt refuses what cannot be combined with an interruption.
func (s Spec) checkInterrupt() error {
	switch {
	case s.Interrupt == "":
	case s.Interrupt != InterruptRestore && s.Interrupt != InterruptRunbook:
		return fmt.Errorf("--interrupt %s: choose %s or %s", s.Interrupt, InterruptRestore, InterruptRunbook)
	case s.Fault != "kill" && s.Fault != "lose-power":
		return fmt.Errorf("--interrupt goes with --fault kill or lose-power, not with %s", s.Fault)
	case s.RouteOrDefault() == recovery.RouteRestart:
		return errors.New("--interrupt goes without --recovery restart, which only starts etcd on its own data; " +
			"test that with --fault kill or lose-power and without --interrupt")
	case s.Route == recovery.RouteSeed, s.Route == recovery.RouteReplace:
		return errors.New("--interrupt does not follow members that join a running cluster; use --recovery snapshot, db or force-new-cluster")
	case s.RouteOrDefault() != recovery.RouteRestore && s.Interrupt == InterruptRunbook:
		return errors.New("--interrupt runbook restores every member; use --recovery snapshot or db")
	case s.TLS || s.Auth || s.SeparateWAL || s.RestoreMembers > 0:
		return errors.New("--interrupt goes without --tls, --auth, --separate-wal and --restore-members")
	case s.BackupCommand != "":
		return errors.New("--interrupt restores a snapshot; leave out --backup-command")
	case s.Runbook != "" && s.Interrupt != InterruptRestore:
		return errors.New("--runbook goes with --interrupt restore")
	}
	return nil
}

// InterruptedCommands returns the commands that restore each member into this data directory, and further flags with which etcd is then
// started. etcd is the version to restore on.
func (s Spec) InterruptedCommands(
	ctx context.Context, worker offline.Worker, source recovery.Source, layout harness.Layout, dataDir, etcd string,
) (commands, flags []string, err error) {
	if s.Interrupt == InterruptRunbook {
		printed := Runbook{Backup: source.Path, Members: layout.Seats, DataDir: dataDir, BumpRevision: s.BumpRevision, Etcd: etcd}
		script, err := printed.Script(ctx, worker)
		for _, seat := range layout.Seats {
			commands = append(commands, "ETCD_DRILL_MEMBER="+shell.Quote(seat.Name)+" "+script)
		}
		return commands, []string{ExistingState}, err
	}
	plan, err := recovery.NewPlan(source, harness.Layout{}, layout.Token, recovery.WithSeats(layout.Seats...),
		recovery.WithDataDir(func(string) string { return dataDir }), recovery.WithBump(s.BumpRevision))
	return plan.Commands(), nil, err
}

// titleOfInterruption describes a drill that interrupts a recovery.
func (s Spec) titleOfInterruption() string {
	what := "etcdutl snapshot restore"
	switch {
	case s.Runbook != "":
		what = filepath.Base(s.Runbook)
	case s.Interrupt == InterruptRunbook:
		what = "the commands of etcd-drill runbook"
	case s.Route == recovery.RouteForce:
		what = "etcd --force-new-cluster"
	}
	how := "killed"
	if s.Fault == "lose-power" {
		how = "without power"
	}
	return what + ", " + how + " at every change of a file" + named(" on etcd ", s.Etcd)
}
