package runbook

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runprocs"
)

// awaitLastingAlarm returns nil once the members have an alarm, and the runbook has left no other process that could disarm it. Call it
// after the runbook has exited. etcd rejects writes until a client disarms the alarm.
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
