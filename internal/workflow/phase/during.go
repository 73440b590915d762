package phase

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/admin"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// MaintenanceTask returns the maintenance task to run during the fault. The moment must be Compaction, Defragmentation or Save.
func MaintenanceTask(m spec.Moment) admin.Task {
	switch m {
	case spec.Compaction:
		return admin.Compact
	case spec.Defragmentation:
		return admin.Defragment
	}
	return admin.Save
}

// startOperation starts the moment's operation on all members and returns at a random point while it runs. Canceling ctx stops it.
func (d *Drill) startOperation(ctx context.Context, cluster *harness.Cluster, moment spec.Moment, wg *sync.WaitGroup) error {
	if moment == spec.MemberAdd {
		if err := d.startMemberAdd(ctx, cluster, wg); err != nil {
			return fmt.Errorf("add a member: %w", err)
		}
		return nil
	}
	if moment == spec.LeaderPartition {
		return d.partitionLeader(ctx, cluster)
	}
	delay, duration, err := admin.StartMidway(ctx, cluster, MaintenanceTask(moment), d.spec.Stream(spec.StreamMoment), wg)
	if err != nil {
		return fmt.Errorf("start %s: %w", moment, err)
	}
	return d.events.Emit(artifacts.EventEntered, "%s, after %s of an estimated %s",
		moment, delay.Round(time.Millisecond), duration.Round(time.Millisecond))
}

// partitionLeader cuts the leader off from its peers, and returns when they have committed a write without it. The partition ends when that
// member exits.
func (d *Drill) partitionLeader(ctx context.Context, cluster *harness.Cluster) error {
	fault, err := faults.Parse("partition", faults.Leader)
	if err != nil {
		return err
	}
	outage, err := fault.Inject(ctx, faults.Scene{Cluster: cluster, Pick: d.spec.Stream(spec.StreamMoment)})
	if err != nil {
		return fmt.Errorf("partition the leader: %w", err)
	}
	if outage.LostQuorum() {
		return errors.New("partition the leader: the other members did not elect a new one")
	}
	return d.events.Emit(artifacts.EventEntered, "%s of %s", spec.LeaderPartition, strings.Join(outage.Victims, " "))
}

// joinDuration is about how long a member addition takes. The fault is injected at a random point within it.
const joinDuration = time.Second

// joiningName is the name of the member that is joining when the fault is injected.
const joiningName = "joining"

// startMemberAdd adds a learner and returns while it is joining. The learner is killed when ctx is canceled, because the recovery does not
// depend on a member that never voted.
func (d *Drill) startMemberAdd(ctx context.Context, cluster *harness.Cluster, wg *sync.WaitGroup) error {
	_, joining, err := d.startLearner(ctx, cluster, joiningName)
	if err != nil {
		return err
	}
	wg.Go(func() {
		<-ctx.Done()
		_, _ = joining.Kill(context.WithoutCancel(ctx)) // it may have exited already
	})
	delay := time.Duration(d.spec.Stream(spec.StreamMoment).Int64N(int64(joinDuration)))
	if err := d.events.Emit(artifacts.EventEntered, "%s, after %s", spec.MemberAdd, delay.Round(time.Millisecond)); err != nil {
		return err
	}
	defer joining.ExpectEnd() // etcd exits if the fault leaves no peer from which it can fetch the member list
	return await.Pause(ctx, delay)
}
