package faults

import (
	"context"
	"errors"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// FullDisk fills the disks of the victims: a write ends in the middle, and all later ones that need room fail. There is room again as soon
// as the members start. Where the runtime has no faulty disks, the drill does not open.
func FullDisk(target Target) Fault { return New(fillingDisk{}, target) }

type fillingDisk struct{}

func (fillingDisk) Traits() Traits {
	return Traits{
		Name: "full-disk", Past: "left with a full disk", FaultyDisks: true,
		ByHand: "fallocate -l $(df -B1 --output=avail /var/lib/etcd | tail -1) /var/lib/etcd/full",
		needs:  func(a harness.Abilities) error { return a.FaultyDisks },
	}
}

func (fillingDisk) Hit(ctx context.Context, v Victim) error {
	v.ExpectEnd()
	return behave(ctx, v, faultydisk.Full)
}

func (fillingDisk) Took(ctx context.Context, v Victim) error {
	if err := awaitHindered(ctx, v); err != nil {
		return err
	}
	return endsByItself(ctx, v)
}

func (fillingDisk) Heal(ctx context.Context, v Victim) error { return repairDisk(ctx, v) }

const (
	hinderedWithin = 30 * time.Second // until a member needs its disk or network; under a load that is a fraction of a second
	idleFor        = 2 * time.Second  // after so long without a need the member has nothing to write, because the quorum is lost
)

// awaitHindered returns when the disk has delayed or refused an operation of the victim. An idle victim is told to defragment its database.
func awaitHindered(ctx context.Context, v Victim) error {
	disk, able := v.Disk().(harness.Hindering)
	if !able {
		return harness.Unsupported("this runtime has no faulty disks")
	}
	idle := time.Now().Add(idleFor)
	return awaitCount(ctx, "hindered operations of the disk of "+v.Name(), func(ctx context.Context) (int, error) {
		hindered, err := disk.Hindered(ctx)
		if err == nil && hindered == 0 && time.Now().After(idle) {
			err = defragment(ctx, v)
		}
		return hindered, err
	})
}

// awaitCount returns when the runtime has counted the first effect of a fault.
func awaitCount(ctx context.Context, what string, count func(context.Context) (int, error)) error {
	return await.Until(ctx, await.Condition{Name: what, Timeout: hinderedWithin}, func(ctx context.Context) error {
		n, err := count(ctx)
		if err == nil && n == 0 {
			err = errors.New("there are none")
		}
		return err
	})
}

func defragment(ctx context.Context, v Victim) error {
	ctx, cancel := context.WithTimeout(ctx, idleFor)
	defer cancel()
	client, err := v.Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	_, err = client.Defragment(ctx, client.Endpoints()[0])
	return err
}

// livesOnFor is how long a member may live on with a disk that has failed it, under the eyes of the clients.
const livesOnFor = 5 * time.Second

// endsByItself waits for the end of a member, and kills one that lives on.
func endsByItself(ctx context.Context, v Victim) error {
	within, cancel := context.WithTimeout(ctx, livesOnFor)
	defer cancel()
	if _, err := v.Wait(within); err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	if err := v.Signal(ctx, harness.Kill); err != nil {
		return err
	}
	return awaitExit(ctx, v)
}

// repairDisk has the disk work, and starts a member that has ended.
func repairDisk(ctx context.Context, v Victim) error {
	return errors.Join(behave(ctx, v, faultydisk.Works), restart(ctx, v))
}
