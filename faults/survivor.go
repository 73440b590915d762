package faults

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// quickReadTimeout replaces readTimeout while a survivor still reports a leader, so that the loss of the leader is noticed promptly.
	quickReadTimeout = 50 * time.Millisecond
	// briefReadTimeout replaces readTimeout for the last read of a brief observation.
	briefReadTimeout = 200 * time.Millisecond
	// serializableReadTimeout is how long a member without a leader may keep failing serializable reads while it responds to status
	// requests. A slow disk can delay such reads.
	serializableReadTimeout = 10 * time.Second
	// confirmReadTimeout limits each of the final reads, which distinguish a member that refuses serializable reads from a slow one.
	confirmReadTimeout = 4 * time.Second
)

// errSerializableRead indicates that a member responds to status requests and has no leader, but does not serve a serializable read.
var errSerializableRead = errors.New("serializable read failed")

// survivorResult describes a survivor's current period without a leader.
type survivorResult struct {
	since       time.Time // start of the period
	failedReads int       // number of linearizable reads that failed during the period
	violation   string    // the member's incorrect behavior without quorum; empty if there was none
}

// observeSurvivor waits until a survivor, which is a member that still responds to clients after the fault, has been without quorum for the
// duration of window. It returns a quorumKeptError if the member serves a linearizable read. With a window of 0, it waits for one failed
// read, and does not check the member's watches.
func observeSurvivor(ctx context.Context, m *harness.Member, window time.Duration) (survivorResult, error) {
	probe, err := m.Probe(ctx)
	if err != nil {
		return survivorResult{}, err
	}
	defer probe.Close()
	watches := startLeaderlessWatches(ctx, m, probe.Client())
	defer watches.cancel()
	o := survivorObserver{
		member: m.Name(),
		probe:  probe,
		window: window,
		start:  time.Now(),
	}
	err = await.Until(ctx, await.Condition{Name: m.Name() + " to lose quorum", Interval: time.Millisecond}, o.poll)
	if err == nil && o.result.violation == "" && window > 0 {
		o.result.violation = watches.violation(ctx, probe)
	}
	return o.result, err
}

// survivorObserver holds the state of observeSurvivor between polls.
type survivorObserver struct {
	member            string
	probe             *harness.Probe
	window            time.Duration
	start             time.Time
	readsFailingSince time.Time // zero unless the last poll ended with errSerializableRead
	result            survivorResult
}

// poll queries the member once. It returns nil when the loss of quorum is confirmed.
//
// A single successful linearizable read proves that the cluster has quorum, because it is sent after the fault took effect. The read is
// also sent while the member still reports a leader, because a member keeps following a leader that the fault did not affect.
func (o *survivorObserver) poll(ctx context.Context) error {
	stateErr := checkLeaderless(ctx, o.probe)
	if !errors.Is(stateErr, errSerializableRead) {
		o.readsFailingSince = time.Time{}
	} else if o.readsFailingSince.IsZero() {
		o.readsFailingSince = time.Now()
	}
	if o.result.since.IsZero() {
		o.result.since = time.Now()
	}

	timeout, patience := readTimeout, 2*min(o.window, DefaultWindow)
	if o.window == 0 {
		timeout, patience = briefReadTimeout, 2*DefaultWindow
	}
	// A member that still has a leader after several seconds has probably kept its quorum. On a busy machine, only a longer read can prove
	// that.
	if stateErr != nil && time.Since(o.start) < patience {
		timeout = quickReadTimeout
	}
	if err := o.checkLinearizableReadFails(ctx, timeout); err != nil {
		return await.Permanent(err)
	}

	readsStuck := !o.readsFailingSince.IsZero() && time.Since(o.readsFailingSince) > serializableReadTimeout
	if readsStuck && !o.confirmReadsFail(ctx) {
		o.readsFailingSince = time.Time{}
	} else if readsStuck { // the member has had no leader for that long, which also confirms the loss of quorum
		o.result.since = o.readsFailingSince
		o.result.failedReads++
		o.result.violation = fmt.Sprintf(
			"%s failed serializable reads for %s while it had no leader, although it responded to status requests: %v",
			o.member, serializableReadTimeout, stateErr)
		return nil
	}
	if stateErr != nil {
		o.result = survivorResult{} // restart the window
		return stateErr
	}
	o.result.failedReads++
	if elapsed := time.Since(o.result.since); elapsed < o.window {
		return fmt.Errorf("the member has had no leader for only %s", elapsed.Round(time.Millisecond))
	}
	// The member may have found a leader while the linearizable read was pending, so check again.
	return checkLeaderless(ctx, o.probe)
}

// confirmReadsFail reports whether serializable reads fail even with a longer timeout, while the member responds to a status request.
func (o *survivorObserver) confirmReadsFail(ctx context.Context) bool {
	read := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, confirmReadTimeout)
		defer cancel()
		_, err := o.probe.Read(ctx, harness.Serializable)
		if transient.Is(err) { // the server may notice the deadline first
			return context.DeadlineExceeded
		}
		return err
	}
	status := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		_, err := o.probe.Health(ctx)
		return err
	}
	err := await.Confirm(ctx, read, status)
	return err != nil && await.Err(ctx) == nil && !errors.Is(err, await.ErrUnconfirmed)
}

// checkLinearizableReadFails returns a quorumKeptError if the member serves a linearizable read within timeout.
func (o *survivorObserver) checkLinearizableReadFails(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if _, err := o.probe.Read(ctx, harness.Linearizable); err == nil {
		elapsed := time.Since(o.start).Round(time.Millisecond)
		return quorumKeptError{reason: fmt.Sprintf("%s served a linearizable read %s after the fault took effect", o.member, elapsed)}
	}
	return nil
}

// checkLeaderless returns nil if the member reports no leader and serves a serializable read. If only the read fails, the error wraps
// errSerializableRead.
func checkLeaderless(ctx context.Context, probe *harness.Probe) error {
	healthCtx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	health, err := probe.Health(healthCtx)
	if err != nil {
		return err
	}
	if health.Leader != 0 {
		return fmt.Errorf("the member still reports %s as its leader", health.Leader)
	}
	readCtx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if _, err := probe.Read(readCtx, harness.Serializable); err != nil {
		return fmt.Errorf("%w: %w", errSerializableRead, err)
	}
	return nil
}
