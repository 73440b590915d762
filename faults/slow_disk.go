package faults

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
)

// SlowDisk has each sync of the victims' disks take between 0.1 and 2 seconds until it is healed. Where the runtime has no faulty disks,
// the drill does not open.
func SlowDisk(target Target) Fault { return New(slowingDisk{}, target) }

type slowingDisk struct{}

func (slowingDisk) Traits() Traits {
	return Traits{
		Name: "slow-disk", Past: "left with a slow disk", ComesBack: true, Answers: true, Bearable: true, FaultyDisks: true,
		ByHand:    `echo "8:0 wiops=2" > /sys/fs/cgroup/system.slice/etcd.service/io.max`,
		EndByHand: "pkill -KILL -x etcd",
		needs:     func(a harness.Abilities) error { return a.FaultyDisks },
	}
}

func (slowingDisk) Hit(ctx context.Context, v Victim) error { return behave(ctx, v, faultydisk.Slow) }

func (slowingDisk) Took(ctx context.Context, v Victim) error { return awaitHindered(ctx, v) }

func (slowingDisk) Heal(ctx context.Context, v Victim) error { return behave(ctx, v, faultydisk.Works) }
