package phase

import (
	"context"
	"errors"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// Workflow is one kind of run: a sequence of Drill phases with its own state.
type Workflow interface {
	// Run executes the phases. If it succeeds, the run has a verdict.
	Run(ctx context.Context) error
	// Judge records the incidents that the members' state and runErr reveal. It returns nil if an incident explains the error.
	Judge(ctx context.Context, runErr error) error
	// ExplainHang follows Judge, which was given runErr and returned err. It returns err, possibly with an explanation.
	ExplainHang(ctx context.Context, runErr, err error) error
	// Report describes the run as far as it got.
	Report(runErr error) report.Report
	// RecordSupplements adds the checks in the run's report that do not describe the data to the evidence.
	RecordSupplements(report.Report) error
}

// Execute runs the workflow, unless opening the drill failed with err. It then closes the drill and writes the report.
func (d *Drill) Execute(ctx context.Context, w Workflow, err error) (report.Report, error) {
	return d.CloseAndReport(ctx, w, d.RunAndJudge(ctx, w, err))
}

// RunAndJudge is the first part of Execute. The members keep running.
func (d *Drill) RunAndJudge(ctx context.Context, w Workflow, err error) error {
	canceledAt := recordCancelTime(ctx)
	if err == nil {
		err = d.folder.WritePlanned(w.Report(artifacts.ErrUnfinished))
	}
	if err == nil {
		err = w.Run(ctx)
	}
	if refusal := d.scriptRefusal(); refusal != nil { // any other error may be its consequence
		return refusal
	}
	if err != nil && ctx.Err() != nil {
		d.stopped = context.Cause(ctx).Error()
	}
	err = d.logCancellation(canceledAt(), err)
	err = w.ExplainHang(ctx, err, exitcause.ExplainLimit(w.Judge(ctx, err)))
	return errors.Join(err, w.RecordSupplements(w.Report(err)))
}

// CloseAndReport is the second part of Execute. err is the result of RunAndJudge.
func (d *Drill) CloseAndReport(ctx context.Context, w Workflow, err error) (report.Report, error) {
	// Close needs the result to decide whether to keep the data. The report is built again afterwards to include Close's errors.
	d.failed = w.Report(err).Result() == report.Failed
	if err == nil && !d.failed {
		err = d.checkWholeProfile()
	}
	err = errors.Join(err, d.Close(ctx))
	if !errors.Is(err, hostguard.ErrRefused) { // a script's background process may have been refused since
		err = errors.Join(err, d.scriptRefusal())
	}
	out := w.Report(err)
	if out.Failure != "" {
		out.Stopped = d.stopped
	}
	if d.folder.Exists() {
		err = errors.Join(err, d.folder.WriteReport(out))
	}
	if err == nil && d.opts.Keep != KeepAll {
		err = d.folder.RemoveNeedlessLogs(out)
	}
	return out, err
}

// refusalError is a usage error that has only its reason's text, because a report shows it.
type refusalError struct{ error }

func (r refusalError) Unwrap() error { return r.error }

func (refusalError) Is(target error) bool { return target == spec.ErrUsage }

// scriptRefusal returns a usage error if one of the user's scripts has been refused during the run.
func (d *Drill) scriptRefusal() error {
	if reason := d.hostGuard.Refusal(); reason != nil {
		return refusalError{reason}
	}
	return nil
}

// recordCancelTime returns a function that reports when ctx was canceled, or the zero time if it has not been. Call the function once.
func recordCancelTime(ctx context.Context) func() time.Time {
	canceled := make(chan time.Time, 1)
	stop := context.AfterFunc(ctx, func() { canceled <- time.Now() })
	return func() time.Time {
		if stop() {
			return time.Time{}
		}
		return <-canceled
	}
}

// logCancellation logs the time at which a timeout or the user stopped an unfinished run. The report derives a lower bound for the recovery
// time from it. Nothing is logged if the disk is full, because no recovery could have succeeded then. logCancellation returns runErr joined
// with any error of its own.
func (d *Drill) logCancellation(canceledAt time.Time, runErr error) error {
	if canceledAt.IsZero() || runErr == nil || d.policy.untimed || !d.folder.Exists() {
		return runErr
	}
	if err := spec.CheckDiskNotFull(string(d.folder)); err != nil {
		return errors.Join(runErr, err)
	}
	return errors.Join(runErr, d.events.EmitAt(canceledAt, artifacts.EventGaveUp, ""))
}
