package faults

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// HangDisk has the disks of the victims take no write until it is healed. Where the runtime has no faulty disks, the drill does not open.
func HangDisk(target Target) Fault { return New(hanging{}, target) }

type hanging struct{}

func (hanging) Traits() Traits {
	return Traits{
		Name: "hang-disk", Past: "left with a disk that hangs", ComesBack: true, FaultyDisks: true,
		ByHand: "fsfreeze --freeze /var/lib/etcd", EndByHand: "pkill -KILL -x etcd; fsfreeze --unfreeze /var/lib/etcd",
		needs: func(a harness.Abilities) error { return a.FaultyDisks },
	}
}

func (hanging) Hit(ctx context.Context, v Victim) error { return behave(ctx, v, faultydisk.Hangs) }

// Took returns when the member leaves a linearizable read unanswered for a second, because it cannot write its log.
func (hanging) Took(ctx context.Context, v Victim) error {
	probe, err := v.Probe(ctx)
	if err != nil {
		return err
	}
	defer probe.Close()
	return await.Until(ctx, await.Condition{Name: v.Name() + " without a disk", Timeout: 30 * time.Second}, func(ctx context.Context) error {
		asked, cancel := context.WithTimeout(ctx, readWithin)
		defer cancel()
		if _, err := probe.Read(asked, harness.Linearizable); err == nil {
			return fmt.Errorf("%s: %w", v.Name(), errAnswered)
		} else if !errors.Is(asked.Err(), context.DeadlineExceeded) {
			return err
		}
		return nil
	})
}

func (hanging) Heal(ctx context.Context, v Victim) error { return behave(ctx, v, faultydisk.Works) }
