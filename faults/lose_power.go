package faults

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// LosePower kills the victims and takes back what they had written and not synced, as when a machine loses its power. Right before, their
// disks hang for a moment. Where the runtime has no faulty disks, the drill does not open.
func LosePower(target Target) Fault { return New(losingPower{}, target) }

// hangWithin bounds how long the disk hangs before the end.
const hangWithin = 200 * time.Millisecond

type losingPower struct{}

func (losingPower) Traits() Traits {
	return Traits{
		Name: "lose-power", Past: "without power", ByHand: "echo b > /proc/sysrq-trigger", FaultyDisks: true,
		needs: func(a harness.Abilities) error { return a.FaultyDisks },
	}
}

func (losingPower) Hit(ctx context.Context, v Victim) error {
	if err := behave(ctx, v, faultydisk.Hangs); err != nil {
		return err
	}
	await.Sleep(ctx, rand.N(hangWithin))
	return v.Signal(ctx, harness.Kill)
}

func (losingPower) Took(ctx context.Context, v Victim) error {
	if err := awaitExit(ctx, v); err != nil {
		return err
	}
	return behave(ctx, v, faultydisk.LostPower)
}

func (losingPower) Heal(ctx context.Context, v Victim) error { return restart(ctx, v) }

func behave(ctx context.Context, v Victim, state faultydisk.State) error {
	disk, able := v.Disk().(harness.Misbehaving)
	if !able {
		return harness.Unsupported("this runtime has no faulty disks")
	}
	return disk.Behave(ctx, state)
}
