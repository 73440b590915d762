package phase

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
)

// This file chooses the members whose data a recovery or a check uses. A workflow only supplies the candidates.

// Remains lists, by name, what an outage has left of a cluster.
type Remains struct {
	Survivors []string // the members that respond, and that can be shut down gracefully
	Flushed   []string // the members that have been shut down gracefully
	WithData  []string // the members that can start on their data
	WithWAL   []string // the members whose WAL is intact
}

// Remains returns what the outage has left of the cluster.
func (o *Outage) Remains() Remains {
	if o.isFromSteps() {
		return *o.LeftBySteps
	}
	traits := o.Traits()
	all := slices.Concat(o.Victims, o.Survivors)
	left := Remains{Survivors: o.Survivors, WithData: all, WithWAL: all}
	if traits.Flushes {
		left.Flushed = o.Victims
	}
	if traits.Destroys {
		left.WithData = Without(o.Survivors, o.Victims)
	}
	if traits.Destroys && !traits.SparesWAL {
		left.WithWAL = left.WithData
	}
	return left
}

// BestSurvivor returns the survivor with the highest applied revision.
func (d *Drill) BestSurvivor(ctx context.Context, outage *Outage) (*harness.Member, error) {
	if len(outage.Survivors) == 0 {
		return nil, errors.New("choose survivor: no member survived the outage")
	}
	return d.NewestMember(ctx, outage.Members(outage.Survivors), nil)
}

// NewestMember returns the member that has committed the most writes. It asks the responding members, and reads the WALs of those that are
// down. If several are equal, it prefers a responding member, and then the first.
func (d *Drill) NewestMember(ctx context.Context, responding, down []*harness.Member) (best *harness.Member, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("choose survivor: %w", err)
		}
	}()
	var highest int64
	for _, m := range responding {
		revision, err := m.Revision(ctx)
		if err != nil {
			return nil, err
		}
		if best == nil || revision > highest {
			best = m
			highest = revision
		}
	}
	var committed uint64
	if best != nil && len(down) > 0 {
		health, err := best.Health(ctx)
		if err != nil {
			return nil, err
		}
		committed = health.Applied
	}
	for _, m := range down {
		index, err := d.Reader().CommitIndex(ctx, m)
		if err != nil {
			return nil, err
		}
		if best == nil || index > committed {
			best = m
			committed = index
		}
	}
	return best, nil
}

// NewestDatabase returns the candidate whose database has the highest revision, or the first of several. The candidates must be down.
//
// If a fault may have corrupted the databases, NewestDatabase skips the corrupt ones and returns their members' names. Otherwise it chooses
// a corrupt one, so that the run reports it.
func (d *Drill) NewestDatabase(ctx context.Context, candidates []*harness.Member, mayBeCorrupt bool) (*harness.Member, []string, error) {
	if len(candidates) == 1 && !mayBeCorrupt {
		return candidates[0], nil, nil
	}
	best, corrupt, err := d.Reader().ChooseDatabase(ctx, candidates)
	if len(corrupt) > 0 && !mayBeCorrupt {
		return candidates[slices.IndexFunc(candidates, func(m *harness.Member) bool { return m.Name() == corrupt[0] })], nil, nil
	}
	return best, corrupt, err
}

// chooseOldMember returns the data on which to start an old member, or nil if there is none. It prefers a stopped survivor, then a victim
// that still has its data, then the copy that was made before the data was wiped.
func (d *Drill) chooseOldMember(outage *Outage) *OldData {
	left := outage.Remains()
	candidates := outage.Members(slices.Concat(left.Survivors, left.Flushed, left.WithData))
	mayBeModified := d.policy.externalRecovery && outage.SavedData != nil // by the runbook
	if len(candidates) == 0 || mayBeModified {
		return outage.SavedData
	}
	return &OldData{Member: candidates[0], Disk: candidates[0].Disk()}
}

// chooseRemovedMember returns the data of a member that was removed from the cluster, or nil if there is none. It prefers a victim.
func (d *Drill) chooseRemovedMember(outage *Outage, cluster *harness.Cluster) *OldData {
	if d.policy.externalRecovery {
		return outage.SavedData
	}
	left := outage.Remains()
	for _, m := range outage.Members(slices.Concat(Without(left.WithData, left.Survivors), left.WithData)) {
		if current, err := cluster.Member(m.Name()); err == nil && current.ID() != m.ID() {
			return &OldData{Member: m, Disk: m.Disk()}
		}
	}
	return outage.SavedData
}

// Without returns the names that are not among the excluded ones.
func Without(names, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(excluded, name) })
}
