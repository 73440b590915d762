package artifacts

import (
	"errors"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// WithClients returns the report with the figures that follow from the measurements and the stored ledgers.
func (f Folder) WithClients(r report.Report, measurements []ledger.Measurement) report.Report {
	entries := ledger.ReadEntries(Opener(f.Ledger()))
	if r.Scenario != nil {
		entries = ledger.ReadEntries(Opener(f.ScenarioHistory(1).Ledger())) // reports that the ledger is missing
		if all := f.allLedgers(); all != nil {
			entries = all
		}
	}
	return report.WithClients(r, measurements, entries)
}

// WithClientsSoFar is like WithClients for a scenario whose last ledger is still being written.
func (f Folder) WithClientsSoFar(r report.Report, measurements []ledger.Measurement) report.Report {
	return report.WithClients(r, measurements, func(yield func(ledger.Entry, error) bool) {
		for entry, err := range f.allLedgers() {
			if errors.Is(err, ledger.ErrIncomplete) || !yield(entry, err) {
				return
			}
		}
	})
}
