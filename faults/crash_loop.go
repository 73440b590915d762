package faults

import (
	"context"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

// CrashLoop kills the victims, and then repeatedly restarts them and kills them at a random point during startup. They remain stopped.
func CrashLoop(target Target) Fault { return New(crashLoopFault{}, target) }

const (
	crashCount = 4           // total number of kills
	maxUptime  = time.Second // maximum time between a restart and the next kill
)

type crashLoopFault struct{ killFault }

func (crashLoopFault) Traits() Traits {
	return Traits{Name: "crash-loop", Past: "killed at every start", ByHand: "while sleep 1; do pkill -KILL -x etcd; done"}
}

// Took performs the restarts and the remaining kills, after Hit has sent the first kill. It then waits for the victim to exit.
func (f crashLoopFault) Took(ctx context.Context, v Victim) error {
	for range crashCount - 1 {
		if err := f.killFault.Took(ctx, v); err != nil {
			return err
		}
		if err := v.Start(ctx); err != nil {
			return err
		}
		if exitsWithin(ctx, v, v.randomDuration(maxUptime)) {
			return nil // the victim could not start, and Member.Ended reports the exit
		}
		if err := v.Signal(ctx, harness.Kill); err != nil {
			return err
		}
	}
	return f.killFault.Took(ctx, v)
}
