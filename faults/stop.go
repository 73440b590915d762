package faults

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Stop sends SIGTERM to the victims, which lets them flush their backends, and keeps their data.
func Stop(target Target) Fault { return New(stopFault{}, target) }

type stopFault struct{}

func (stopFault) Traits() Traits {
	return Traits{
		Name:    "stop",
		Past:    "stopped",
		Flushes: true,
		ByHand:  "pkill -TERM -x etcd",
	}
}

func (stopFault) Hit(ctx context.Context, v Victim) error { return v.Signal(ctx, harness.Terminate) }

func (stopFault) Took(ctx context.Context, v Victim) error { return waitForExit(ctx, v) }

func (stopFault) Heal(ctx context.Context, v Victim) error { return restart(ctx, v) }
