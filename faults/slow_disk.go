package faults

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
)

// SlowDisk makes each sync on the victims' disks take between 0.1 and 2 seconds, until the fault is healed. If the runtime does not support
// disk faults, opening the drill fails.
func SlowDisk(target Target) Fault { return New(slowDiskFault{}, target) }

type slowDiskFault struct{}

func (slowDiskFault) Traits() Traits {
	return Traits{
		Name:         "slow-disk",
		Past:         "left with a slow disk",
		ComesBack:    true,
		Answers:      true,
		Bearable:     true,
		FaultyDisks:  true,
		ByHand:       `echo "8:0 wiops=2" > /sys/fs/cgroup/system.slice/etcd.service/io.max`,
		EndByHand:    "pkill -KILL -x etcd",
		checkSupport: func(a harness.Abilities) error { return a.FaultyDisks },
	}
}

func (slowDiskFault) Hit(ctx context.Context, v Victim) error {
	return setDiskState(ctx, v, faultydisk.Slow)
}

func (slowDiskFault) Took(ctx context.Context, v Victim) error {
	return waitForDiskFault(ctx, v, faultydisk.Slow)
}

func (slowDiskFault) Heal(ctx context.Context, v Victim) error {
	return setDiskState(ctx, v, faultydisk.Works)
}
