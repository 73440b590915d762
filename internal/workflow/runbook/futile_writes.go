package runbook

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runprocs"
)

// stopFutileWrites calls stop when no write can succeed after the runbook's exit, or when the context is done. After a
// failed runbook, this is the case immediately. After a successful one, the members may still be starting, so it waits until they cannot
// form a quorum, or have an alarm.
func (r *Runner) stopFutileWrites(ctx context.Context, expected *harness.Cluster, hasSucceeded bool, stop func()) {
	if !hasSucceeded {
		stop()
		return
	}
	go func() {
		if userscript.WaitStarted(ctx, scriptMark(r.drill), r.handover.Endpoints) == nil {
			_ = readiness.WaitNoQuorum(ctx, expected) // the attempts to write report the failure
		}
		stop()
	}()
	go func() {
		if r.awaitLastingAlarm(ctx, expected) == nil {
			stop()
		}
	}()
}

// awaitLastingAlarm returns nil once the members have an alarm, and the runbook has left no other process that could disarm it. etcd
// rejects writes until then.
func (r *Runner) awaitLastingAlarm(ctx context.Context, expected *harness.Cluster) error {
	return await.Until(ctx, await.Condition{Name: "an alarm", Interval: time.Second}, func(ctx context.Context) error {
		lacksAlarm := func(m evidence.MemberStatus) bool { return len(m.Alarms) == 0 }
		if slices.ContainsFunc(readiness.Survey(ctx, expected, ""), lacksAlarm) {
			return errors.New("a member has no alarm")
		}
		running, err := runprocs.Started(ctx, scriptMark(r.drill))
		if len(running) > expected.Size() {
			return errors.New("a process may still disarm the alarm")
		}
		return err
	})
}
