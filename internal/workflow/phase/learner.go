package phase

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/admin"
	"github.com/etcd-drill/etcd-drill/internal/act/reconfigure"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// AddLearner adds a learner to a running cluster, starts it, and waits until it has reached the first member's current revision. See
// drill.Drill.AddLearner.
func (d *Drill) AddLearner(ctx context.Context, cluster *harness.Cluster, name string) (*harness.Cluster, error) {
	grown, learner, err := d.startLearner(ctx, cluster, name)
	if err != nil {
		return nil, fmt.Errorf("add learner: %w", err)
	}
	if err := d.AwaitCaughtUp(ctx, cluster.Members()[0], learner); err != nil {
		return nil, fmt.Errorf("add learner: %w", err)
	}
	return grown, d.events.Emit(artifacts.EventJoined, "learner %s", name)
}

// Adder returns the Adder through which every workflow adds members.
func (d *Drill) Adder() reconfigure.Adder {
	return reconfigure.Adder{Places: d.Places(), Timeout: d.opts.ReadyWithin, NextGeneration: d.NextGeneration}
}

// startLearner adds a learner to a running cluster and starts it.
func (d *Drill) startLearner(
	ctx context.Context, cluster *harness.Cluster, name string,
) (grown *harness.Cluster, learner *harness.Member, err error) {
	addition := harness.Addition{Seat: harness.Seat{Name: name}, Via: cluster.Members()[0].Name(), Learner: true}
	err = d.Confirm(ctx, cluster, func(ctx context.Context) (err error) {
		grown, err = d.Adder().Add(ctx, cluster, addition)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	d.TrackCluster(grown)
	if learner, err = grown.Member(name); err != nil {
		return nil, nil, err
	}
	return grown, learner, learner.Start(ctx)
}

// AwaitCaughtUp waits until m has reached the reference member's current revision. A learner serves only serializable reads.
func (d *Drill) AwaitCaughtUp(ctx context.Context, reference, m *harness.Member) error {
	target, err := reference.Revision(ctx)
	if err != nil {
		return err
	}
	defer d.Nudge(ctx, reference)()
	return await.Retry(ctx, await.Request{
		Name:     fmt.Sprintf("%s to reach revision %d", m.Name(), target),
		Interval: 20 * time.Millisecond,
		Patience: d.opts.ReadyWithin,
		Progress: collect.Request(m, "revision").Progress,
	}, func(ctx context.Context) error {
		revision, err := m.Revision(ctx)
		if err == nil && revision < target {
			err = fmt.Errorf("at revision %d", revision)
		}
		return err
	})
}

// Promote makes the learner a voter.
func (d *Drill) Promote(ctx context.Context, cluster *harness.Cluster, name string) error {
	err := d.Confirm(ctx, cluster, func(ctx context.Context) error {
		return cluster.Promote(ctx, cluster.Members()[0].Name(), name, d.opts.ReadyWithin)
	})
	if err != nil {
		return err
	}
	return d.events.Emit(artifacts.EventJoined, "%s promoted to voter", name)
}

// TryUnsafeAdd checks that the survivors reject a new member before the failed ones have been removed, unless etcd's flags allow that.
func (s *State) TryUnsafeAdd(ctx context.Context, cluster *harness.Cluster, survivors []string) error {
	if strict, err := strconv.ParseBool(s.Drill.spec.EtcdFlag("strict-reconfig-check")); err == nil && !strict { // on by default
		return nil
	}
	result, err := admin.TryUnsafeAdd(ctx, cluster, survivors)
	if earlier := s.Recovery.Probes; earlier != nil && result != nil {
		result.Done = nil // it is the same probe
		result = earlier.And(*result)
	}
	s.Recovery.Probes = cmp.Or(result, s.Recovery.Probes)
	return err
}
