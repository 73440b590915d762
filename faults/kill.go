package faults

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Kill sends SIGKILL to the victims and keeps their data. Writes that they had acknowledged but not yet flushed to the backend then exist
// only in their WALs.
func Kill(target Target) Fault { return New(killFault{}, target) }

type killFault struct{}

func (killFault) Traits() Traits {
	return Traits{Name: "kill", Past: "killed", ByHand: "pkill -KILL -x etcd"}
}

func (killFault) Hit(ctx context.Context, v Victim) error { return v.Signal(ctx, harness.Kill) }

func (killFault) Took(ctx context.Context, v Victim) error { return waitForExit(ctx, v) }

func (killFault) Heal(ctx context.Context, v Victim) error { return restart(ctx, v) }
