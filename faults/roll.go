package faults

import (
	"context"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Roll kills the victims one at a time.
func Roll(target Target) Fault { return New(rollFault{}, target) }

// rollInterval is the time between two kills. It is long enough for the remaining members to elect a leader if they still have quorum.
const rollInterval = 2 * time.Second

type rollFault struct{ killFault }

func (rollFault) Traits() Traits {
	return Traits{Name: "roll", Past: "killed one by one", ByHand: "pkill -KILL -x etcd"}
}

func (f rollFault) Hit(ctx context.Context, v Victim) error {
	if err := await.Pause(ctx, time.Duration(v.Index)*rollInterval); err != nil {
		return err
	}
	return f.killFault.Hit(ctx, v)
}
