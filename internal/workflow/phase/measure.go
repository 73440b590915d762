package phase

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// This file measures what the workload's clients experience: gaps in writes, latency, failures and elections.

// failoverTimeout limits the wait for the first write after a fault that keeps quorum.
const failoverTimeout = 20 * time.Second

// Measure starts the measurement, which StopMeasuring or Stop ends.
func (l *Load) Measure(ctx context.Context) (err error) {
	l.meter = l.Running.Measure(ctx)
	if !spec.HuntsBugs(l.drill.spec) {
		l.ordinary, err = l.Running.StartOrdinaryClient(ctx, NamesOf(l.cluster.Load()))
	}
	return err
}

// isMeasured reports whether the workload, which may be nil, is being measured.
func (l *Load) isMeasured() bool { return l != nil && l.meter != nil }

// StopMeasuring ends the measurement, if there is one.
func (l *Load) StopMeasuring(ctx context.Context) {
	if !l.isMeasured() {
		return
	}
	var sample *ledger.Sample
	if l.ordinary != nil {
		sample = new(l.ordinary.Stop())
	}
	measured := l.meter.Stop(ctx)
	measured.Ordinary = sample
	l.Measured = []ledger.Measurement{measured}
	l.meter = nil
	l.ordinary = nil
}

// MeasuredSoFar returns the measurement that is in progress, if there is one.
func (l *Load) MeasuredSoFar(ctx context.Context) []ledger.Measurement {
	if !l.isMeasured() {
		return nil
	}
	return []ledger.Measurement{l.meter.SoFar(ctx)}
}

// NoteDisruption records that a fault, whose injection began at the given time, is now in effect.
func (l *Load) NoteDisruption(began time.Time) {
	if l.isMeasured() {
		l.meter.NoteDisruption(began)
	}
}

// AwaitFailover lets a measured workload see the end of a failover, and reports whether it has. Otherwise, healing the fault or stopping
// the workload would cut the gap short.
func (l *Load) AwaitFailover(ctx context.Context) bool {
	if !l.isMeasured() {
		return false
	}
	timeout := election.Allow(failoverTimeout, l.drill.ElectionTimeout())
	if rto := l.drill.opts.Goals.RTO; rto != nil {
		timeout = max(timeout, *rto+time.Second) // the gap then either ends or misses the target
	}
	return l.meter.AwaitAvailable(ctx, timeout)
}

// ClientFigures adds the figures to the reports of a run. A run builds its report several times, but they are computed only once.
type ClientFigures struct {
	// Ongoing is the measurement of a workload that is still running, whose ledger is therefore incomplete.
	Ongoing []ledger.Measurement

	first *report.Report // nil until there are measurements
}

// AddTo adds the figures of the measurements, if there are any, to a report.
func (c *ClientFigures) AddTo(out *report.Report, folder artifacts.Folder, measurements []ledger.Measurement) {
	if c.Ongoing != nil {
		c.first = new(folder.WithClientsSoFar(*out, slices.Concat(measurements, c.Ongoing)))
	} else if len(measurements) == 0 {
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
