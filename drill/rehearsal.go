package drill

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/admin"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/election"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// extraWrites is the number of writes to wait for after an early backup, so that the restore loses some, and after a recovery under load.
const extraWrites = 100

// faultDuration is how long clients keep using a cluster that tolerates a fault, counted from when the fault's effect was observed. It
// spans several election timeouts.
const faultDuration = 5 * time.Second

// rehearsal is the default workflow. It starts a cluster and a workload, injects a fault, recovers the cluster with the spec's recovery
// method and verifies the result.
type rehearsal struct {
	runState
	workload *Load
	clients  clientFigures
}

func (r *rehearsal) run(ctx context.Context) error {
	d := r.drill
	if err := d.checkVersions(); err != nil {
		return err
	}
	cluster, err := r.start(ctx)
	if err != nil {
		return err
	}
	if err := r.backUpBeforeFault(ctx, cluster, r.workload); err != nil {
		return err
	}
	if err := r.becomeIdle(ctx); err != nil {
		return err
	}
	if spec.MeasuresFailover(d.spec) {
		if err := r.workload.measure(ctx); err != nil {
			return err
		}
	}
	if _, err := r.injectFault(ctx, cluster); err != nil {
		return err
	}
	r.workload.noteDisruption(r.recovery.Outage.SignalAt)
	r.awaitFailover(ctx)
	if err := r.recoverCluster(ctx); err != nil {
		return err
	}
	if d.spec.RouteOrDefault().KeepsCluster() {
		r.verdict, err = d.VerifyHealed(ctx, r.recovery.Healed())
	} else {
		r.verdict, err = d.Verify(ctx, r.recovery)
	}
	if err != nil {
		return err
	}
	r.runUserCheck(ctx)
	return r.runCrashTest(ctx, generatedData)
}

// start starts the cluster, exercises its alarms, users and locks, and returns when the workload has written its keys and the history is
// complete. The workload keeps running.
func (r *rehearsal) start(ctx context.Context) (*harness.Cluster, error) {
	d := r.drill
	cluster, err := d.Start(ctx)
	if err != nil {
		return nil, err
	}
	if err := admin.RaiseAndDisarm(ctx, cluster); err != nil {
		return nil, err
	}
	if d.spec.Auth {
		if err := admin.MakeUsers(ctx, cluster, d.root); err != nil {
			return nil, err
		}
	}
	past := r.newHistory(cluster)
	if err := d.runEarlyHistory(ctx, past); err != nil {
		return nil, err
	}
	if r.workload, err = d.startClients(ctx, cluster); err != nil {
		return nil, err
	}
	if err := r.workload.AwaitFilled(ctx); err != nil {
		return nil, err
	}
	return r.runLateHistory(ctx, past)
}

// backUpBeforeFault saves a snapshot if the spec asks for one before the fault, and waits for further writes.
func (s *runState) backUpBeforeFault(ctx context.Context, cluster *harness.Cluster, workload *Load) (err error) {
	d := s.drill
	if d.spec.Backup != Before || !d.spec.RouteOrDefault().NeedsSource() {
		return nil
	}
	if s.recovery.Source, err = d.Backup(ctx, cluster); err != nil {
		return err
	}
	return workload.AwaitMore(ctx, extraWrites)
}

// injectFault waits for Spec.Quiet and injects the spec's fault. It returns the first member's status before the fault.
func (s *runState) injectFault(ctx context.Context, cluster *harness.Cluster) (harness.Health, error) {
	d := s.drill
	before, err := cluster.Members()[0].Health(ctx)
	if err != nil {
		return before, err
	}
	if err := await.Pause(ctx, d.spec.Quiet); err != nil {
		return before, err
	}
	s.recovery.Outage, err = d.Inject(ctx, cluster, d.fault)
	return before, err
}

// recoverCluster recovers the cluster with the spec's recovery method.
func (r *rehearsal) recoverCluster(ctx context.Context) error {
	switch r.drill.spec.RouteOrDefault() {
	case recovery.RouteForce:
		return r.forceNewCluster(ctx)
	case recovery.RouteReplace:
		return r.replaceMembers(ctx)
	case recovery.RouteRestart:
		return r.restartMembers(ctx)
	}
	return r.restoreFromBackup(ctx)
}

// restoreFromBackup follows etcd's disaster recovery guide.
func (r *rehearsal) restoreFromBackup(ctx context.Context) (err error) {
	d := r.drill
	rec := &r.recovery
	if d.spec.Source == recovery.SavedSnapshot && d.spec.Backup == After {
		if rec.Source, err = d.BackupFromSurvivor(ctx, rec.Outage); err != nil {
			return err
		}
	}
	if rec.Ledger, err = r.workload.Stop(ctx); err != nil {
		return err
	}
	return r.replaceCluster(ctx, rec.Outage, d.spec.Route, r.planRestore)
}

// planRestore is like planFromSpec, but first copies a database or interrupts a restore, if the spec asks for that.
func (r *rehearsal) planRestore(ctx context.Context) (_ procedure, err error) {
	d := r.drill
	rec := &r.recovery
	if d.spec.Source == recovery.DBCopy && !rec.replayed {
		if rec.Source, err = d.CopyDB(ctx, rec.Down, rec.Outage); err != nil {
			return procedure{}, err
		}
	}
	p, err := r.planFromSpec(ctx)
	if err != nil || d.spec.During != Restoring {
		return p, err
	}
	rec.Plan = p.plan
	if err := d.abortRestore(ctx, rec.Plan); err != nil {
		return procedure{}, err
	}
	return r.planFromSpec(ctx)
}

// forceNewCluster restarts the best survivor with --force-new-cluster and adds the other members to it.
func (r *rehearsal) forceNewCluster(ctx context.Context) error {
	d := r.drill
	rec := &r.recovery
	survivor, err := d.BestSurvivor(ctx, rec.Outage)
	if err != nil {
		return err
	}
	if rec.Ledger, err = r.workload.Stop(ctx); err != nil {
		return err
	}
	return r.replaceCluster(ctx, rec.Outage, recovery.RouteForce, func(context.Context) (procedure, error) {
		plan, err := d.PlanForce(rec.Down, survivor.Name())
		return procedure{plan: plan}, err
	})
}

// replaceMembers replaces the failed minority. The workload keeps running, because the cluster must keep its quorum throughout.
func (r *rehearsal) replaceMembers(ctx context.Context) (err error) {
	rec := &r.recovery
	if err := r.tryUnsafeAdd(ctx, rec.Outage.cluster, rec.Outage.Survivors); err != nil {
		return err
	}
	if rec.Plan, err = r.drill.PlanReplace(rec.Outage); err != nil {
		return err
	}
	if rec.Restored, err = r.drill.Follow(ctx, rec.Plan, rec.Outage.cluster); err != nil {
		return err
	}
	return r.finishWorkload(ctx)
}

// tryUnsafeAdd checks that the survivors reject a new member before the failed ones have been removed, unless etcd's flags allow that.
func (s *runState) tryUnsafeAdd(ctx context.Context, cluster *harness.Cluster, survivors []string) error {
	if strict, err := strconv.ParseBool(s.drill.spec.EtcdFlag("strict-reconfig-check")); err == nil && !strict { // on by default
		return nil
	}
	result, err := admin.TryUnsafeAdd(ctx, cluster, survivors)
	if earlier := s.recovery.probes; earlier != nil && result != nil {
		result.Done = nil // it is the same probe
		result = earlier.And(*result)
	}
	s.recovery.probes = cmp.Or(result, s.recovery.probes)
	return err
}

// restartMembers restarts the victims on their own data.
func (r *rehearsal) restartMembers(ctx context.Context) (err error) {
	rec := &r.recovery
	if rec.Outage.Traits().ComesBack {
		return r.healFault(ctx)
	}
	if rec.Ledger, err = r.workload.Stop(ctx); err != nil {
		return err
	}
	if rec.Plan, err = r.drill.PlanRestart(rec.Outage); err != nil {
		return err
	}
	rec.Restored, err = r.drill.Follow(ctx, rec.Plan, rec.Outage.cluster)
	return readiness.DiagnoseLostWAL(ctx, rec.Outage.cluster, rec.Outage.SignalAt, rec.Ledger.Tally.Acknowledged, err)
}

// healFault reverts a fault that its victims survive, while the workload keeps running.
func (r *rehearsal) healFault(ctx context.Context) error {
	outage := r.recovery.Outage
	if !outage.LostQuorum() {
		if err := await.Pause(ctx, election.Scale(faultDuration, r.drill.electionTimeout())); err != nil {
			return err
		}
		r.awaitFailover(ctx)
	}
	if err := r.drill.Heal(ctx, outage); err != nil {
		return err
	}
	r.recovery.Restored = &RestoredCluster{Cluster: outage.cluster}
	return r.finishWorkload(ctx)
}

// finishWorkload waits for some writes to the recovered cluster and stops the workload.
func (r *rehearsal) finishWorkload(ctx context.Context) (err error) {
	if r.drill.spec.Workload != Idle {
		if err := r.workload.AwaitMore(ctx, extraWrites); err != nil {
			return err
		}
	}
	r.recovery.Ledger, err = r.workload.Stop(ctx)
	return err
}
