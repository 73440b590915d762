package faults

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// CrashLoop kills the victims, starts them and kills them again, at a random moment of their start, and leaves them dead.
func CrashLoop(target Target) Fault { return New(crashing{}, target) }

const (
	crashes       = 4
	crashedWithin = time.Second // after the start
)

// crashing is a kill that is repeated.
type crashing struct{ killing }

func (crashing) Traits() Traits {
	return Traits{Name: "crash-loop", Past: "killed at every start", ByHand: "while sleep 1; do pkill -KILL -x etcd; done"}
}

func (c crashing) Took(ctx context.Context, v Victim) error {
	for range crashes - 1 {
		if err := c.killing.Took(ctx, v); err != nil {
			return err
		}
		if err := v.Start(ctx); err != nil {
			return err
		}
		await.Sleep(ctx, rand.N(crashedWithin))
		if err := v.Signal(ctx, harness.Kill); err != nil {
			return err
		}
	}
	return c.killing.Took(ctx, v)
}
