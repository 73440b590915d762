package drill

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/election"
)

// This file measures what the workload's clients experience: gaps in writes, latency, failures and elections.

// failoverTimeout limits the wait for the first write after a fault that keeps quorum.
const failoverTimeout = 20 * time.Second

// measure starts the measurement, which stopMeasuring or Stop ends.
func (l *Load) measure(ctx context.Context) (err error) {
	l.meter = l.running.Measure(ctx)
	if !spec.HuntsBugs(l.drill.spec) {
		l.ordinary, err = l.running.StartOrdinaryClient(ctx, namesOf(l.cluster.Load()))
	}
	return err
}

// isMeasured reports whether the workload, which may be nil, is being measured.
func (l *Load) isMeasured() bool { return l != nil && l.meter != nil }

// stopMeasuring ends the measurement, if there is one.
func (l *Load) stopMeasuring(ctx context.Context) {
	if !l.isMeasured() {
		return
	}
	var sample *ledger.Sample
	if l.ordinary != nil {
		sample = new(l.ordinary.Stop())
	}
	measured := l.meter.Stop(ctx)
	measured.Ordinary = sample
	l.measured = []ledger.Measurement{measured}
	l.meter = nil
	l.ordinary = nil
}

// noteDisruption records that a fault, whose injection began at the given time, is now in effect.
func (l *Load) noteDisruption(began time.Time) {
	if l.isMeasured() {
		l.meter.NoteDisruption(began)
	}
}

// awaitFailover lets a measured workload see the end of a failover, and reports whether it has. Otherwise, healing the fault or stopping
// the workload would cut the gap short.
func (l *Load) awaitFailover(ctx context.Context) bool {
	if !l.isMeasured() {
		return false
	}
	timeout := election.Allow(failoverTimeout, l.drill.electionTimeout())
	if rto := l.drill.opts.Goals.RTO; rto != nil {
		timeout = max(timeout, *rto+time.Second) // the gap then either ends or misses the target
	}
	return l.meter.AwaitAvailable(ctx, timeout)
}

// awaitFailover precedes the recovery of a rehearsal that has kept quorum. If no write succeeds, it ends the measurement, because the
// length of the gap would otherwise depend on when the rehearsal recovers the cluster.
func (r *rehearsal) awaitFailover(ctx context.Context) {
	if !r.recovery.Outage.LostQuorum() && !r.workload.awaitFailover(ctx) {
		r.workload.stopMeasuring(ctx)
	}
}

// awaitFailover precedes the healing at the end of a scenario. It does not wait for a write that the steps have ruled out. A hunt for bugs
// does not wait for one that may never succeed either.
func (e *engine) awaitFailover(ctx context.Context) {
	isWorthTrying := e.state.Quorum() == scenario.Uncertain && !spec.HuntsBugs(e.drill.spec)
	if (e.state.Quorum() == scenario.Kept || isWorthTrying) && !e.state.RejectsPuts() {
		e.history.workload.awaitFailover(ctx)
	}
}

// awaitFailoverForTarget precedes a pause of the writers, which would hide the rest of a gap. Without a target that needs the gap, it does
// not delay the pause, because further writes can hide a bug.
func (e *engine) awaitFailoverForTarget(ctx context.Context) {
	if e.drill.opts.Goals.RTO != nil {
		e.awaitFailover(ctx)
	}
}

// measurements returns those of the histories that have ended.
func (e *engine) measurements() (all []ledger.Measurement) {
	for _, h := range e.histories {
		if h.workload != nil {
			all = append(all, h.workload.measured...)
		}
	}
	return all
}

// clientFigures adds the figures to the reports of a run. A run builds its report several times, but they are computed only once.
type clientFigures struct {
	first *Report // nil until there are measurements
}

func (c *clientFigures) addTo(out *Report, folder artifacts.Folder, measurements []ledger.Measurement) {
	if len(measurements) == 0 {
		return
	}
	if c.first == nil {
		c.first = new(folder.WithClients(*out, measurements))
	}
	out.Clients = c.first.Clients
	if out.Scenario != nil {
		out.Scenario.Steps = slices.Clone(c.first.Scenario.Steps)
	}
}

// report implements workflow. It adds what the clients experienced.
func (r *rehearsal) report(runErr error) Report {
	out := r.runState.report(runErr)
	if r.workload == nil {
		return out
	}
	r.clients.addTo(&out, r.drill.folder, r.workload.measured)
	return out.HoldAgain()
}
