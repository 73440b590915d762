package engine

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/faults"
)

// noteTear remembers a fault that tears the victim's WAL. Any other fault on a member that is down destroys its data, and so the tear.
func (e *engine) noteTear(fault faults.Injury, v faults.Victim) {
	h := e.history
	h.tears = slices.DeleteFunc(h.tears, func(i injury) bool { return i.victim.Name() == v.Name() })
	if fault.Traits().TearsWAL {
		h.tears = append(h.tears, injury{Injury: fault, victim: v})
	}
}

// confirmRepairs follows the start of the named members. It waits until those with a torn WAL have repaired it.
func (e *engine) confirmRepairs(ctx context.Context, names []string) error {
	h := e.history
	var repaired []string
	group, ctx := errgroup.WithContext(ctx)
	for _, m := range e.members(names) {
		at := slices.IndexFunc(h.tears, func(i injury) bool { return i.victim.Disk() == m.Disk() })
		if at < 0 {
			continue
		}
		torn := h.tears[at]
		torn.victim.Member = m // it may have a different build by now
		h.tears = slices.Delete(h.tears, at, at+1)
		group.Go(func() error { return torn.Heal(ctx, torn.victim) })
		repaired = append(repaired, m.Name()+" repaired its torn WAL")
	}
	if err := group.Wait(); err != nil {
		return err
	}
	e.step().Observed = append(e.step().Observed, repaired...)
	return nil
}
