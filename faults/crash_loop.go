package faults

import (
	"context"
	"fmt"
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
		if err := startAgain(ctx, v); err != nil {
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

// startAgain starts a victim that has exited, and confirms that there is a new process, which may have exited too.
func startAgain(ctx context.Context, v Victim) error {
	previous, err := v.Wait(ctx)
	if err != nil {
		return err
	}
	if err := v.Start(ctx); err != nil {
		return err
	}
	if _, err := v.Endpoint(ctx); err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, exitTimeout)
	defer cancel()
	latest, err := v.Wait(ctx)
	if err == nil && latest.At.Equal(previous.At) {
		return fmt.Errorf("%s was not restarted", v.Name())
	}
	return err
}
