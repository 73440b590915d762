package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/application"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// This file has what the engine does if the user's application replaces the workload. A history then has no ledger and no crash test.

// prepareApplication does what must precede a step, while the cluster can still be read.
func (e *engine) prepareApplication(ctx context.Context, step scenario.Step) error {
	if step.Disrupts() && e.script != nil && !e.disrupted {
		if err := e.script.checkBeforeFault(ctx); err != nil {
			return err
		}
	}
	e.disrupted = e.disrupted || step.Disrupts()
	if step.Verb == scenario.Inject && step.Fault.Traits().Damages { // the fault needs the application's last writes in the database file
		await.Sleep(ctx, flushDelay)
	}
	if step.Disrupts() {
		return e.noteKeys(ctx)
	}
	if responding := e.members(e.state.Responding()); step.Verb == scenario.Backup && len(responding) > 0 {
		return checkLogin(ctx, responding[0])
	}
	return nil
}

// noteKeys remembers the application's keys, unless the faults in effect may keep the members from serving them.
func (e *engine) noteKeys(ctx context.Context) error {
	inSync := e.members(e.state.InSync())
	if e.state.Quorum() != scenario.Kept || len(inSync) == 0 {
		return nil
	}
	if err := checkLogin(ctx, inSync[0]); err != nil {
		return err
	}
	return e.app.noteKeys(ctx, inSync[0])
}

// awaitApplied waits until a member has every write that the application has seen acknowledged, unless a fault may prevent that. The
// highest revision does not show this, because leases and users have none.
func (e *engine) awaitApplied(ctx context.Context, name string) error {
	if e.state.Quorum() != scenario.Kept || !slices.Contains(e.state.InSync(), name) {
		return nil
	}
	return e.blame(ctx, e.state, e.awaitReady(ctx, []string{name}))
}

// listenFor gives members that are about to start client URLs at the application's relay.
func (e *engine) listenFor(ctx context.Context, names []string) error {
	if e.app == nil {
		return nil
	}
	return e.app.relay.Listen(ctx, names)
}

// callScript runs an app step. Its time does not count toward a recovery.
//
// A check that fails after a fault does not stop the scenario, because only the later verification shows whether etcd is to blame.
func (e *engine) callScript(ctx context.Context, name string) error {
	startedAt := time.Now()
	defer func() { e.excludeFromRecovery(time.Since(startedAt)) }()
	switch {
	case name != application.Check:
		return e.script.call(ctx, name)
	case !e.disrupted:
		return e.script.checkBeforeFault(ctx)
	case e.script.result != nil:
		return nil
	}
	err := e.script.await(ctx, name)
	if err == nil || ctx.Err() != nil || errors.Is(err, application.ErrNotRun) {
		return err
	}
	e.step().Failure = "the application's check failed"
	e.script.result = &report.Application{Failure: fmt.Sprintf("in %s, %v", e.position, err)}
	return nil
}

// checkApplication reconnects the application and decides whether it has recovered, after the last verification.
func (e *engine) checkApplication(ctx context.Context) error {
	e.app.relay.Disconnect(nil)
	if e.script == nil || e.script.result != nil {
		return nil
	}
	if _, err := e.app.readKeys(ctx, e.cluster.Members()[0]); err != nil {
		return err
	}
	if !e.app.written {
		return errors.New("the application wrote nothing to etcd, so the scenario would prove nothing. " +
			"Add the step \"app: change\", and make the script change a key at $ETCDCTL_ENDPOINTS")
	}
	return e.script.checkRecovery(ctx, e.app)
}

// verified takes the results of verifying an application's cluster, and lets the application reach it.
func (e *engine) verified(leased report.LeasedKeys, err error) error {
	e.app.admit(e.cluster)
	e.step().Leased = leased
	return e.history.setVerdict(e.history.verdict, err)
}
