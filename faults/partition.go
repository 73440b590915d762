package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Partition separates groups of victims from each other and from the remaining members. Clients can still reach all members. For example,
// Partition(2, 1) splits 5 members into groups of 2, 2 and 1. If the runtime does not support this, Inject returns an error that wraps
// harness.ErrUnsupported.
func Partition(sizes ...int) Fault {
	victims := 0
	for _, size := range sizes {
		victims += size
	}
	return New(partitionFault{sizes: sizes}, Count(victims))
}

// partitionFault splits the victims into groups of the given sizes. If sizes is empty, each victim is in its own group.
type partitionFault struct{ sizes []int }

func (partitionFault) Traits() Traits {
	return Traits{
		Name:         "partition",
		Past:         "partitioned",
		ComesBack:    true,
		Answers:      true,
		Partitions:   true,
		ByHand:       "iptables -A INPUT -p tcp --dport 2380 -j DROP; iptables -A OUTPUT -p tcp --dport 2380 -j DROP",
		EndByHand:    "pkill -KILL -x etcd; iptables -D INPUT -p tcp --dport 2380 -j DROP; iptables -D OUTPUT -p tcp --dport 2380 -j DROP",
		checkSupport: func(a harness.Abilities) error { return a.Cut },
	}
}

// Sides returns the sizes of the groups, for a caller that combines faults.
func (f partitionFault) Sides() []int { return f.sizes }

// groupOf returns the group number of the victim with the given index.
func (f partitionFault) groupOf(index int) int {
	if len(f.sizes) == 0 {
		return index
	}
	for group, size := range f.sizes {
		index -= size
		if index < 0 {
			return group
		}
	}
	return len(f.sizes)
}

// sides returns the other members of the victim's group, and the members outside it.
func (f partitionFault) sides(v Victim) (sameGroup, others []*harness.Member) {
	others = slices.Clone(v.Spared)
	for index, m := range v.Victims {
		switch {
		case index == v.Index: // the victim itself
		case f.groupOf(index) == f.groupOf(v.Index):
			sameGroup = append(sameGroup, m)
		default:
			others = append(others, m)
		}
	}
	return sameGroup, others
}

func (f partitionFault) Hit(ctx context.Context, v Victim) error {
	_, others := f.sides(v)
	return v.Cut(ctx, others, others)
}

// Took checks that the victim can reach exactly the members of its own group, and that its packet filter is the reason.
func (f partitionFault) Took(ctx context.Context, v Victim) error {
	sameGroup, others := f.sides(v)
	if len(others) == 0 {
		return errors.New("no member is left for the other side of the partition")
	}
	peers := slices.Concat(sameGroup, others)
	reachable, err := v.Reaches(ctx, peers)
	if err != nil {
		return err
	}
	for i, isReachable := range reachable {
		inGroup := i < len(sameGroup)
		if inGroup && !isReachable {
			return fmt.Errorf("%s cannot reach %s, although both are on the same side of the partition", v.Name(), peers[i].Name())
		}
		if !inGroup && isReachable {
			return fmt.Errorf("%s can still reach %s across the partition", v.Name(), peers[i].Name())
		}
	}
	dropped, err := v.Dropped(ctx) // includes the connection attempts above
	switch {
	case errors.Is(err, harness.ErrUnsupported):
		return nil
	case err == nil && dropped == 0:
		return fmt.Errorf("%s cannot reach the other side, but the partition has dropped no packet", v.Name())
	}
	return err
}

func (partitionFault) Heal(ctx context.Context, v Victim) error {
	_, endpointErr := v.Endpoint(ctx)
	if endpointErr == nil {
		return v.Cut(ctx, nil, nil)
	}
	// The victim has probably exited, and it starts without packet filter rules. Confirm the exit, because starting a victim that is
	// still running would leave the rules in place.
	waitCtx, cancel := context.WithTimeout(ctx, effectTimeout)
	defer cancel()
	if _, err := v.Wait(waitCtx); err != nil && waitCtx.Err() != nil {
		return endpointErr
	}
	if _, unexpected := v.Ended(ctx); unexpected {
		return nil // Outage.Heal reports the exit when it waits for the members
	}
	return v.Start(ctx)
}
