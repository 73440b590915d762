package faults

import (
	"context"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Roll kills the victims one after the other.
func Roll(target Target) Fault { return New(rolling{}, target) }

// rollEvery lies between two kills: a cluster that can still elect a leader does so in between.
const rollEvery = 2 * time.Second

// rolling kills the victims in turn.
type rolling struct{ killing }

func (rolling) Traits() Traits {
	return Traits{Name: "roll", Past: "killed one by one", ByHand: "pkill -KILL -x etcd"}
}

func (r rolling) Hit(ctx context.Context, v Victim) error {
	if err := await.Pause(ctx, time.Duration(v.Index)*rollEvery); err != nil {
		return err
	}
	return r.killing.Hit(ctx, v)
}
