package drill

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/request"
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
	users     request.Users    // what the requests had done to the users in it
}

// backUp saves a snapshot or copies a database. The file stays in the work directory until the run ends.
func (e *engine) backUp(ctx context.Context, step scenario.Step) (err error) {
	m := e.member(step.Target[0])
	if e.app != nil && step.Verb == scenario.Backup {
		if err := e.awaitApplied(ctx, m.Name()); err != nil {
			return err
		}
	}
	// The phases write a backup to a fixed path in the drill's directory, so each backup gets a directory of its own.
	d := *e.history.drill
	dir := filepath.Join(d.run.WorkDir(), fmt.Sprintf("backup-%d", len(e.backups)+1))
	d.workspace = &workspace{folder: artifacts.Folder(dir), events: e.drill.events, run: d.run, site: d.site}
	backup := namedBackup{taken: verify.Taken{At: time.Now()}, history: e.history}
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
	return err
}

// recoverCluster ends the history with a restore or a forced cluster, and verifies the result.
func (e *engine) recoverCluster(ctx context.Context, step scenario.Step) error {
	h := e.history
	d := h.drill
	rec := &h.recovery
	recovered := &report.ScenarioRecovery{QuorumLost: e.loss != nil, History: d.history, OldCluster: e.cluster.ID()}
	e.step().Recovery = recovered
	startedAt := time.Now()
	err := e.replaceCluster(ctx, step)
	recovered.RTO = d.events.Recovery()
	e.outages[len(e.story)-1] = e.outage(nil).evidence()
	if e.loss != nil {
		recovered.RTO.SignalAt = e.loss.since
	}
	if rec.Plan.ClusterID != 0 {
		recovered.Plan = planReport(rec.Plan)
		if step.Method == recovery.RouteReplay {
			recovered.Plan.Route = step.Method.Text()
			recovered.Plan.Loses = step.Method.Loses()
		}
	}
	if err != nil {
		return err
	}
	e.cluster = rec.Restored.Cluster
	e.state.Apply(step)
	e.loss = nil
	e.filtered = nil
	clear(e.injuries)
	d.snapshots = h.backup.snapshots
	switch {
	case !step.Restores():
		err = e.verifyHealed(ctx, rec.Healed())
	case e.app != nil:
		err = e.verified(e.app.verifyRestored(ctx, &h.runState, startedAt))
	default:
		err = h.setVerdict(h.verifyRestore(ctx))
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
	if e.loss != nil {
		start = e.loss.since.Add(e.loss.waited)
		if err := e.expectNoQuorum(ctx); err != nil {
			return err
		}
	}
	rec.Outage = e.outage(e.oldMember(step))
	if err := d.events.EmitAt(start, EventSignalled, "%s", rec.Outage.Fault); err != nil {
		return err
	}
	if err := d.events.Emit(EventObserved, ""); err != nil {
		return err
	}
	if e.app != nil {
		e.app.relay.Hold()
	} else if rec.Ledger, err = h.workload.Stop(ctx); err != nil {
		return err
	}
	// Only the methods that use the members' files need a graceful shutdown, which can take seconds while a leader looks for a successor.
	graceful := &faults.Outage{}
	if step.Method == recovery.RouteForce || step.Method == recovery.RouteReplay {
		graceful.Survivors = without(e.state.Responding(), e.state.Degraded())
	}
	if rec.Down, err = d.StopAll(ctx, &Outage{Outage: graceful, cluster: e.cluster}); err != nil {
		return err
	}
	if step.Restores() {
		rec.Plan, err = e.planRestore(ctx, step)
	} else {
		rec.Plan, err = d.PlanForce(rec.Down, step.Target[0])
	}
	if err != nil {
		return err
	}
	if rec.Restored, err = d.followChecked(ctx, rec.Plan, rec.Down.Cluster); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}

// oldMember returns the data on which the fencing check starts an old member, or nil if there is none.
func (e *engine) oldMember(step scenario.Step) *oldData {
	candidates := e.state.WithData()
	if !step.Restores() {
		candidates = without(candidates, step.Target) // the survivor is part of the new cluster
	}
	if len(candidates) == 0 {
		return e.history.setAside
	}
	m := e.member(candidates[0])
	return &oldData{member: m, disk: m.Disk()}
}

// planRestore plans to restore the step's backup. For a replay, it first applies the members' WALs to it.
func (e *engine) planRestore(ctx context.Context, step scenario.Step) (recovery.Plan, error) {
	h := e.history
	d := h.drill
	rec := &h.recovery
	h.backup = e.backups[step.Backup]
	rec.Source = h.backup.source
	if err := d.createBackupDir(); err != nil {
		return recovery.Plan{}, err
	}
	if step.Method == recovery.RouteReplay {
		// The WAL of a member that joined later does not reach back to the backup.
		rec.inWALs.all = !h.membershipChanged && len(e.state.WithWAL()) >= harness.QuorumOf(e.cluster.Size())
		if err := d.replayWALs(ctx, rec); err != nil {
			return recovery.Plan{}, err
		}
		h.backup = namedBackup{source: rec.Source, taken: verify.Taken{At: h.backup.taken.At}, history: h}
	}
	if err := artifacts.WriteJSON(d.folder.Source(), rec.Source); err != nil {
		return recovery.Plan{}, err
	}
	if err := e.listenFor(ctx, step.Target); err != nil {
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
	plan, err := d.savePlan(newPlan(rec.Source, rec.Down.Layout(), identity.FreshToken(), opts...))
	plan.Warnings = slices.Concat(plan.Warnings, rec.replayWarnings)
	return plan, err
}

// verifyRestore is like Drill.Verify for a history. It compares the backup with the ledger of the history in which it was taken.
func (h *scenarioHistory) verifyRestore(ctx context.Context) (verify.Verdict, error) {
	d := h.drill
	rec := h.recovery
	origin := h.backup.history
	evidence := rec.evidence(spec.RequiredForHistory(d.spec, rec.Plan), rec.identityAfterOutage())
	evidence.Outage = rec.Outage.evidence()
	evidence.Source.Taken = h.backup.taken
	evidence.Base = origin.base
	evidence.Demands = verify.Demands{QuorumLoss: rec.Outage.LostQuorum(), NoLoss: rec.inWALs.all}
	if !evidence.Demands.QuorumLoss {
		evidence.Required = evidence.Required.Waive(verify.QuorumKept, verify.CheckOutage)
	}
	for n := origin.drill.history; origin != h && n <= d.history; n++ {
		evidence.Ledgers = append(evidence.Ledgers, n)
	}
	d.snapshots = h.backup.snapshots
	return d.verifyRestored(ctx, rec, evidence)
}
