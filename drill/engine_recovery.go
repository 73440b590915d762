package drill

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/request"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// namedBackup is a backup that a step has taken. The file holds its own history, so later compactions do not affect its verification.
type namedBackup struct {
	source    recovery.Source
	taken     verify.Taken
	snapshots []savedSnapshot  // empty for a database copy
	history   *scenarioHistory // whose ledger accounts for the backup's contents
	flushed   []string         // the members that had been shut down gracefully when it was taken
	users     request.Users    // what the requests had done to the users in it
}

// backUp saves a snapshot or copies a database. The file stays in the work directory until the run ends.
func (e *engine) backUp(ctx context.Context, step scenario.Step) (err error) {
	m := e.member(step.Target[0])
	// The phases write a backup to a fixed path in the drill's directory, so each backup gets a directory of its own.
	dir := filepath.Join(e.drill.run.WorkDir(), fmt.Sprintf("backup-%d", len(e.backups)+1))
	d := e.history.drill.child(artifacts.Folder(dir), e.drill.events)
	startedAt := time.Now()
	backup := namedBackup{taken: verify.Taken{At: startedAt}, history: e.history, flushed: e.state.Flushed()}
	if step.Verb == scenario.CopyDB {
		backup.source, err = d.copyDB(ctx, m)
	} else if backup.source, err = d.BackupFrom(ctx, m); err == nil {
		backup.snapshots = d.snapshots
		if e.state.Healthy() { // the member has then applied every request
			backup.users = e.history.requests.Users()
		}
		backup.taken = verify.Taken{From: m.ID(), Name: m.Name(), At: d.snapshots[0].requested}
	}
	e.backups[step.Backup] = backup
	if ongoing := e.unrecovered(); ongoing != nil && err == nil {
		ongoing.addBackup(startedAt, d.events.Latest(EventFetched))
	}
	return err
}

// recoverCluster ends the history with a restore or a forced cluster, and verifies the result.
func (e *engine) recoverCluster(ctx context.Context, step scenario.Step) error {
	h := e.history
	d := h.drill
	rec := &h.recovery
	recovered := &report.ScenarioRecovery{QuorumLost: e.unrecovered() != nil, History: d.history, OldCluster: e.cluster.ID()}
	e.step().Recovery = recovered
	startedAt := time.Now()
	err := e.replaceCluster(ctx, step)
	recovered.RTO = d.events.Recovery()
	e.outages[len(e.story)-1] = e.outage().evidence()
	if ongoing := e.unrecovered(); ongoing != nil {
		recovered.RTO = ongoing.adjust(recovered.RTO)
	}
	recovered.Plan = rec.planReport()
	if err != nil {
		return err
	}
	e.cluster = rec.Restored.Cluster
	e.state.Apply(step)
	e.installer.plan = e.state
	e.followBuilds()
	e.lanes.follow(e.state, time.Now())
	e.loss = nil
	e.rejecting = nil
	e.filtered = nil
	clear(e.injuries)
	d.snapshots = h.backup.snapshots
	if step.Restores() {
		err = e.clients.verifyRestored(ctx, startedAt)
	} else {
		err = e.clients.verifyHealed(ctx, rec.Healed())
	}
	if h.verdict.Compared.Members > 0 && h.verdict.Loss.Unknown == "" {
		recovered.Loss = new(h.verdict.Loss)
		recovered.RestorePoint = h.verdict.RestorePoint
	}
	if h.verified {
		recovered.NewCluster = e.cluster.ID()
	}
	return err
}

// replaceCluster stops the old cluster and starts the new one. It logs the history's events from which the recovery time is derived.
func (e *engine) replaceCluster(ctx context.Context, step scenario.Step) (err error) {
	h := e.history
	d := h.drill
	rec := &h.recovery
	start := time.Now()
	if ongoing := e.unrecovered(); ongoing != nil {
		start = ongoing.start()
	}
	if e.hasLossToObserve() {
		if err := e.expectNoQuorum(ctx); err != nil {
			return err
		}
	} else if e.loss != nil {
		e.loss.isExcused = !e.loss.proof.Lost
	}
	rec.Outage = e.outage()
	if err := d.events.EmitAt(start, EventSignalled, "%s", rec.Outage.Fault); err != nil {
		return err
	}
	if err := d.events.Emit(EventObserved, ""); err != nil {
		return err
	}
	if err := e.clients.stopForRecovery(ctx); err != nil {
		return err
	}
	if step.Restores() {
		h.backup = e.backups[step.Backup]
		rec.Source = h.backup.source
	}
	if err := e.stopForRecovery(ctx, step.Method); err != nil {
		return err
	}
	e.planBuilds(step)
	e.lanes.beginRecovery(e.state.Members(), e.installer.plan)
	if step.Restores() {
		rec.Plan, err = e.planRestore(step)
	} else {
		rec.Plan, err = d.PlanForce(rec.Down, step.Target[0])
	}
	if err != nil {
		return err
	}
	opts := e.prepareForAlarms(step)
	if rec.Restored, err = d.followChecked(ctx, rec.Plan, rec.Down.Cluster, opts...); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}

// stopForRecovery stops the old cluster. For a replay, it then applies the members' WALs to the backup.
func (e *engine) stopForRecovery(ctx context.Context, method recovery.Route) (err error) {
	h := e.history
	d := h.drill
	rec := &h.recovery
	// Only the methods that use the members' files need a graceful shutdown, which can take seconds while a leader looks for a successor.
	stopped := &Outage{Outage: &faults.Outage{}, cluster: e.cluster}
	if method == recovery.RouteForce || method == recovery.RouteReplay {
		stopped.Survivors = rec.Outage.remains().survivors
	}
	if err := d.createBackupDir(); err != nil {
		return err
	}
	if method != recovery.RouteReplay {
		rec.Down, err = d.StopAll(ctx, stopped)
	} else if err = d.stopAndReplay(ctx, rec, stopped); err == nil {
		h.backup = namedBackup{source: rec.Source, taken: verify.Taken{At: h.backup.taken.At}, history: h}
	}
	return err
}

// planRestore plans to restore the history's backup.
func (e *engine) planRestore(step scenario.Step) (recovery.Plan, error) {
	d := e.history.drill
	rec := &e.history.recovery
	rec.Down.Flushed = e.history.backup.flushed // a shutdown after the backup was taken does not affect it
	if err := artifacts.WriteJSON(d.folder.Source(), rec.Source); err != nil {
		return recovery.Plan{}, err
	}
	var seats []harness.Seat
	for _, name := range step.Target {
		place, err := d.places().Place(name)
		if err != nil {
			return recovery.Plan{}, err
		}
		seats = append(seats, harness.Seat{Name: name, PeerURL: place.PeerURL})
	}
	opts, err := d.restoreOptions()
	if err != nil {
		return recovery.Plan{}, err
	}
	newPlan := recovery.NewPlan
	if step.Method == recovery.RouteSeed {
		newPlan = recovery.NewSeedPlan
	}
	opts = append(opts, recovery.WithSeats(seats...), recovery.WithBump(step.Bump))
	return d.savePlan(newPlan(rec.Source, rec.Down.Layout(), identity.FreshToken(), opts...))
}

// verifyRestore is like Drill.Verify for a history. It compares the backup with the ledger of the history in which it was taken.
func (h *scenarioHistory) verifyRestore(ctx context.Context) (verify.Verdict, error) {
	d := h.drill
	rec := h.recovery
	origin := h.backup.history
	d.required = spec.RequiredForHistory(d.spec, rec.Plan)
	evidence := d.outageRestoreEvidence(rec)
	evidence.Source.Taken = h.backup.taken
	evidence.Base = origin.base
	for n := origin.drill.history; origin != h && n <= d.history; n++ {
		evidence.Ledgers = append(evidence.Ledgers, n)
	}
	d.snapshots = h.backup.snapshots
	return d.verifyRestored(ctx, rec, evidence)
}
