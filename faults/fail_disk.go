package faults

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
)

// FailDisk has all writes, or all reads, of the victims' disks end with an input/output error. What they had not synced when they ended is
// gone. Where the runtime has no faulty disks, the drill does not open.
func FailDisk(target Target) Fault { return New(failingDisk{}, target) }

type failingDisk struct{}

func (failingDisk) Traits() Traits {
	return Traits{
		Name: "fail-disk", Past: "left with a disk that fails", FaultyDisks: true,
		ByHand: "echo offline > /sys/block/sda/device/state",
		needs:  func(a harness.Abilities) error { return a.FaultyDisks },
	}
}

func (failingDisk) Hit(ctx context.Context, v Victim) error {
	v.ExpectEnd()
	if v.Random.IntN(2) == 0 {
		return behave(ctx, v, faultydisk.Unreadable)
	}
	return behave(ctx, v, faultydisk.Fails)
}

func (failingDisk) Took(ctx context.Context, v Victim) error {
	if err := awaitHindered(ctx, v); err != nil {
		return err
	}
	if err := endsByItself(ctx, v); err != nil {
		return err
	}
	return behave(ctx, v, faultydisk.LostPower)
}

func (failingDisk) Heal(ctx context.Context, v Victim) error { return repairDisk(ctx, v) }
