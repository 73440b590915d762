package drill

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/application"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// applicationRehearsal is the workflow in which the user's application keeps running while its etcd cluster is lost and recovered.
type applicationRehearsal struct {
	runState
	settings   Recovered           // how the application reaches the cluster
	result     *report.Application // nil until the application has been checked after the recovery
	warnings   []string
	outageStep time.Duration // how long the recovery waited for the outage step
}

func (a *applicationRehearsal) run(ctx context.Context) error {
	d := a.drill
	if err := d.checkVersions(); err != nil {
		return err
	}
	cluster, err := a.startAppCluster(ctx)
	if err != nil {
		return err
	}
	endpoints, _, err := cluster.Access()
	if err != nil {
		return err
	}
	if a.settings, err = d.settingsFor(endpoints); err != nil {
		return err
	}
	defer func() {
		if err := a.step(context.WithoutCancel(ctx), application.Stop); err != nil {
			a.warnings = append(a.warnings, err.Error())
		}
	}()
	backup, err := a.startAndChange(ctx, cluster)
	if err != nil {
		return err
	}
	recovered, err := a.failAndRecover(ctx, cluster, backup)
	if err != nil || recovered.Verdict.Outcome != verify.Intact {
		return err
	}
	if err := d.events.Emit(artifacts.EventAppStep, application.Check); err != nil {
		return err
	}
	a.result = new(a.checker().Recovery(collecting(ctx, "application"), cluster.admittedAt))
	a.result.Leased = recovered.Leased
	a.runUserCheck(ctx)
	return context.Cause(ctx)
}

// step runs one step of the application, other than its check.
func (a *applicationRehearsal) step(ctx context.Context, name string) error {
	d := a.drill
	logErr := d.events.Emit(artifacts.EventAppStep, "%s", name) // the application must be stopped even if the disk is full
	err := application.Within(ctx, d.spec.App.Timeout, func(ctx context.Context) error { return d.opts.App(ctx, name, a.settings) })
	if err != nil {
		return fmt.Errorf("the application's %s step failed: %w", name, err)
	}
	return logErr
}

func (a *applicationRehearsal) checker() application.Checker {
	d := a.drill
	return application.Checker{
		Check:   func(ctx context.Context) error { return d.opts.App(ctx, application.Check, a.settings) },
		Timeout: d.spec.App.Timeout,
		Settle:  d.spec.App.Settle,
	}
}

// startAndChange starts the application, takes the backup that the recovery method needs, and has the application change its keys. It fails
// unless the application is then healthy and has written something, because the drill would prove nothing.
func (a *applicationRehearsal) startAndChange(ctx context.Context, cluster *appCluster) (backup recovery.Source, err error) {
	if err := a.step(ctx, application.Start); err != nil {
		return backup, err
	}
	if a.drill.spec.RouteOrDefault().NeedsSource() {
		if backup, err = cluster.Backup(ctx); err != nil {
			return backup, err
		}
	}
	unchanged, err := cluster.readKeys(ctx)
	if err != nil {
		return backup, err
	}
	if err := a.step(ctx, application.Change); err != nil {
		return backup, err
	}
	if err := a.drill.events.Emit(artifacts.EventAppStep, application.Check); err != nil {
		return backup, err
	}
	if err := a.checker().Await(ctx); err != nil {
		return backup, fmt.Errorf("before the fault, %w", err)
	}
	changed, err := cluster.readKeys(ctx)
	if err == nil && changed.Revision == unchanged.Revision {
		err = errors.New("the application's change step wrote nothing to etcd, so the test would prove nothing. " +
			"Make it change a key at $ETCDCTL_ENDPOINTS")
	}
	return backup, err
}

// failAndRecover injects the fault, runs the outage step, and recovers the cluster with the spec's recovery method.
func (a *applicationRehearsal) failAndRecover(ctx context.Context, c *appCluster, backup recovery.Source) (application.Recovery, error) {
	d := a.drill
	if err := await.Pause(ctx, d.spec.Quiet); err != nil {
		return application.Recovery{}, err
	}
	if err := c.Inject(ctx, d.fault); err != nil {
		return application.Recovery{}, err
	}
	start := time.Now()
	err := a.step(ctx, application.Outage)
	a.outageStep = time.Since(start)
	switch {
	case err != nil:
		return application.Recovery{}, err
	case d.spec.Route == recovery.RouteRestart:
		return c.Heal(ctx)
	case d.spec.Route == recovery.RouteReplay:
		return c.replay(ctx, backup, d.spec.BumpRevision > 0)
	}
	return c.Restore(ctx, backup, d.spec.BumpRevision > 0)
}

func (a *applicationRehearsal) judge(ctx context.Context, runErr error) error {
	return a.recordIncidents(ctx, runErr, func(context.Context) (verify.Verdict, error) {
		return verify.Verdict{}, errors.New("the application may have changed the members")
	})
}

func (a *applicationRehearsal) report(runErr error) Report {
	out := a.newReport(runErr)
	out.Spec.Keys, out.Spec.ValueSizeBytes, out.Spec.Workers = 0, 0, 0 // no workload ran
	result := report.Application{Undecided: "it was not checked after a recovery"}
	if a.result != nil {
		result = *a.result
	}
	result.Warnings = a.warnings
	out.Application = &result
	out.RTO = out.RTO.Without(a.outageStep) // it stands for the operator's response time
	return a.finishReport(out, runErr)
}
