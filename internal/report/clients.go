package report

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/availability"
)

// Clients describes what the workload's clients experienced during the faults.
type Clients struct {
	availability.ClientFigures
	// Ordinary is what one client with the library's defaults saw. It is nil if that client did not run.
	Ordinary *ledger.Sample `json:"ordinaryClient,omitempty"`
	// Unmeasured says why there are no figures, if the ledger could not be read.
	Unmeasured string `json:"unmeasured,omitempty"`
	// Measurements has one element for each workload. The figures follow from them and the ledger.
	Measurements []ledger.Measurement `json:"measurements"`
}

// WithClients returns a copy of the report with the figures of the run and of each step. entries has the ledgers of all measured workloads.
// Without measurements, the report is unchanged.
func WithClients(r Report, measurements []ledger.Measurement, entries ledger.Stream[ledger.Entry]) Report {
	if len(measurements) == 0 {
		return r
	}
	r.Clients = &Clients{Ordinary: ordinarySample(measurements), Measurements: measurements}
	log, err := availability.Read(measurements, entries)
	if err != nil {
		r.Clients.Unmeasured = err.Error()
	} else {
		r.Clients.ClientFigures = log.Figures(ledger.Period{From: measurements[0].From, To: measurements[len(measurements)-1].To})
	}
	if r.Scenario == nil {
		return r
	}
	if r.Scenario.replacesCluster() { // the workload stops for that
		r.Clients.LongestGap.AtLeast = true
		r.Clients.LongestGap.AtMost = 0
	}
	scenario := *r.Scenario
	scenario.Steps = slices.Clone(scenario.Steps)
	for i := range scenario.Steps {
		step := &scenario.Steps[i]
		step.Clients = nil
		start := step.StartedAt.UTC() // without the monotonic clock, which a stored report lacks
		if figures := log.Figures(ledger.Period{From: start, To: start.Add(step.Duration)}); !figures.IsEmpty() {
			step.Clients = &figures
		}
	}
	r.Scenario = &scenario
	return r
}
