package drill

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/election"
)

// This file measures what the workload's clients experience: gaps in writes, latency, failures and elections.

// failoverTimeout limits the wait for the first write after a fault that keeps quorum.
const failoverTimeout = 20 * time.Second

// measure starts the measurement, which Stop ends.
func (l *Load) measure(ctx context.Context) { l.meter = l.running.Measure(ctx) }

// stopMeasuring ends the measurement, if there is one.
func (l *Load) stopMeasuring(ctx context.Context) {
	if l.meter != nil {
		l.measured = []ledger.Measurement{l.meter.Stop(ctx)}
	}
}

// awaitFailover lets a measured workload see the end of a failover. Otherwise, healing the fault or stopping the workload would cut the gap
// short. The workload may be nil.
func (l *Load) awaitFailover(ctx context.Context) {
	if l != nil && l.meter != nil {
		l.meter.AwaitAvailable(ctx, election.Allow(failoverTimeout, l.drill.electionTimeout()))
	}
}

// awaitFailover precedes the healing at the end of a scenario, and a pause of the writers.
func (e *engine) awaitFailover(ctx context.Context) {
	if !e.history.verified && !e.state.Healthy() && e.state.Quorum() == scenario.Kept {
		e.history.workload.awaitFailover(ctx)
	}
}

// excludeFromGap makes a part of a wait step not count toward a gap in writes, if it does not count toward a recovery.
func (e *engine) excludeFromGap(from, to time.Time) {
	if workload := e.history.workload; e.unrecovered() != nil && workload != nil && workload.meter != nil {
		workload.meter.Exclude(from, to)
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
