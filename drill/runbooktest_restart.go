package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// resumedVictims returns the fault's victims that are still members of the old cluster, under their old IDs. There are none after a
// restore, or if the cluster was rebuilt around a survivor.
func (t *runbookTest) resumedVictims() (names []string) {
	rec := t.recovery
	if rec.external == nil || !rec.external.WentOn {
		return nil
	}
	oldIDs := collect.IDsByName(rec.Outage.cluster)
	for _, m := range rec.external.Members {
		if slices.Contains(rec.Outage.Victims, m.Name) && m.Member == oldIDs[m.Name] {
			names = append(names, m.Name)
		}
	}
	return names
}

// checkRejoined fails a runbook that has started the victims as if they still had their WALs. Such a runbook restores nothing, but a
// survivor may have sent them its data.
func (t *runbookTest) checkRejoined() error {
	fault := t.recovery.Outage.Traits()
	lostWALs := fault.Destroys && !fault.SparesWAL
	if victims := t.resumedVictims(); lostWALs && len(victims) > 0 && !t.recovery.external.People {
		return t.record(verify.RejoinedIncident(victims))
	}
	return nil
}

// needsRetest reports whether the runbook has passed only because the default disaster leaves the victims' data intact.
func (t *runbookTest) needsRetest(result Report) bool {
	return result.Result() == report.Passed && demandsRestore(t.drill.spec) && len(t.resumedVictims()) > 0
}

// demandsRestore reports whether the spec tests a script against the default disaster. Nobody has then asked for a disaster that a restart
// repairs, so a restart is not enough to pass.
func demandsRestore(s Spec) bool {
	defaults := DefaultSpec()
	isDefault := s.Fault == defaults.Fault && s.Lose == defaults.Lose && s.Disaster == ""
	return isDefault && !s.AcceptRestart && s.Runbook != ByPeople
}

// retest tests the runbook again, with the victims' data wiped. The first run has passed, so the second result is never the better one. It
// therefore takes the first one's place: it has the same run ID and directory, and the first run moves to a subdirectory.
func retest(ctx context.Context, s Spec, opts Options, first Report) (Report, error) {
	s.Fault = "wipe"
	opts.RunID = first.RunID
	var d *Drill
	err := artifacts.Folder(first.Folder).MoveToRestart(first)
	if err == nil {
		d, err = open(ctx, s, opts)
	}
	if d == nil {
		err = fmt.Errorf("test the runbook again with the data wiped: %w", err)
		return NotBegun(s, opts, err), err
	}
	w := newWorkflow(d)
	if test, ok := w.(*runbookTest); ok {
		test.isRetest = true
	}
	return d.execute(ctx, w, errors.Join(err, d.events.Emit(artifacts.EventRetesting, "%s", first.Runbook.Program)))
}

// retestWarning explains why the result describes a disaster other than the default.
func retestWarning(runbook string) string {
	return "this is a second run, with a majority's data wiped. In the first run, " + runbook + " only restarted the members on their old " +
		"data, which does not test a restore. The first run is in the subdirectory `restart`"
}
