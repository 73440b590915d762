package drill

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/act/application"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// appScript calls Options.App, and keeps its result for the report.
type appScript struct {
	drill    *Drill
	settings Recovered           // how the application reaches the cluster
	result   *report.Application // nil until the application has been checked after a fault
	warnings []string
}

// start starts the application. The caller must call stop, even after an error.
func (s *appScript) start(ctx context.Context, clients *appClients) (err error) {
	if s.settings, err = s.drill.settingsFor(clients.endpoints); err != nil {
		return err
	}
	return s.call(ctx, application.Start)
}

// stop stops the application, even if ctx is done. A failure is only a warning.
func (s *appScript) stop(ctx context.Context) {
	if err := s.call(context.WithoutCancel(ctx), application.Stop); err != nil {
		s.warnings = append(s.warnings, err.Error())
	}
}

// call runs one step of the application, other than its check.
func (s *appScript) call(ctx context.Context, name string) error {
	d := s.drill
	logErr := d.events.Emit(artifacts.EventAppStep, "%s", name) // the application must be stopped even if the disk is full
	err := application.Within(ctx, d.spec.App.Timeout, func(ctx context.Context) error { return d.opts.App(ctx, name, s.settings) })
	if err != nil {
		return fmt.Errorf("the application's %s step failed: %w", name, err)
	}
	return logErr
}

// repeating logs a step, and returns the checker that repeats it.
func (s *appScript) repeating(name string) (application.Checker, error) {
	d := s.drill
	return application.Checker{
		Name:    name,
		Check:   func(ctx context.Context) error { return d.opts.App(ctx, name, s.settings) },
		Timeout: d.spec.App.Timeout,
		Settle:  d.spec.App.Settle,
	}, d.events.Emit(artifacts.EventAppStep, "%s", name)
}

// await repeats a step until it succeeds.
func (s *appScript) await(ctx context.Context, name string) error {
	checker, err := s.repeating(name)
	if err != nil {
		return err
	}
	return checker.Await(ctx)
}

// checkBeforeFault fails unless the application is healthy, because the drill would prove nothing.
func (s *appScript) checkBeforeFault(ctx context.Context) error {
	if err := s.await(ctx, application.Check); err != nil {
		return fmt.Errorf("before the fault, %w", err)
	}
	return nil
}

// checkRecovery follows the admission of the clients. It checks the application while a fencing check is still running, and sets the result
// unless the run's verdict then shows that etcd may be to blame.
func (s *appScript) checkRecovery(ctx context.Context, clients *appClients, run *runState) error {
	checker, err := s.repeating(application.Check)
	if err != nil {
		return errors.Join(err, run.awaitFence())
	}
	result := checker.Recovery(collecting(ctx, "application"), clients.admittedAt)
	if err := run.awaitFence(); err != nil || run.verdict.Outcome != verify.Intact {
		return err
	}
	s.result = &result
	return context.Cause(ctx)
}

// describe adds the application to a report, instead of the workload.
func (s *appScript) describe(out *Report) {
	result := report.Application{Undecided: "it was not checked after a recovery"}
	if s.result != nil {
		result = *s.result
	}
	result.Warnings = s.warnings
	out.Application = &result
	withoutWorkload(out)
}

// withoutWorkload removes the settings of a workload that did not run from a report.
func withoutWorkload(out *Report) {
	out.Spec.Keys = 0
	out.Spec.ValueSizeBytes = 0
	out.Spec.Workers = 0
}
