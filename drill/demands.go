package drill

import (
	"context"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// This file decides what a run must prove about its outage and its recovery. A workflow only supplies facts, so that a disaster is judged
// in the same way whether flags, steps or a Go program describe it.

// circumstances are the facts about an outage and its recovery from which the demands follow.
type circumstances struct {
	route  recovery.Route
	outage *Outage // nil if the run injected no fault
	kept   keptWrites

	// underLoad is set if the workload was writing at its full rate when the fault was injected.
	underLoad bool
	// staleBackup is set if the run waited for further writes after it had taken the backup, and the recovery cannot keep them.
	staleBackup bool
	// unflushed is set if the workload's writes were restored from the database of a member that had not shut down gracefully.
	unflushed bool
}

// keptWrites describes the acknowledged writes that a recovery must keep although its method can lose some.
type keptWrites struct {
	all      bool
	revision int64 // if all is not set, the revision up to which the writes must be kept
}

// demands returns the conditions that the run must meet.
func (c circumstances) demands() verify.Demands {
	return verify.Demands{
		QuorumLoss:     c.mustLoseQuorum(),
		UnknownEntries: c.underLoad,
		LostWrites:     c.staleBackup,
		Unflushed:      c.unflushed,
		NoLoss:         c.route.LosesNothing() || c.kept.all,
		KeptThrough:    c.kept.revision,
	}
}

// mustLoseQuorum reports whether the run proves nothing unless the cluster has lost quorum. Only a scenario can ask for a restore of a
// cluster that still has it.
func (c circumstances) mustLoseQuorum() bool {
	o := c.outage
	if o == nil {
		return false
	}
	costsQuorum := o.Target.CostsQuorum(o.cluster.Size()) && !o.Traits().Degrades()
	isRehearsedRestore := c.route.NeedsSource() && !o.isFromSteps()
	return costsQuorum || isRehearsedRestore
}

// addTo adds the outage and the demands to the evidence, and waives the check of an outage that is not demanded.
func (c circumstances) addTo(evidence *verify.Evidence) {
	evidence.Outage = c.outage.evidence()
	evidence.Demands = c.demands()
	if !evidence.Demands.QuorumLoss {
		evidence.Required = evidence.Required.Waive(verify.QuorumKept, verify.CheckOutage)
	}
}

// circumstancesOfRestore returns the circumstances of a restore that followed an outage.
//
// A scenario's workload is background traffic, and its steps decide whether writes follow the backup.
func (d *Drill) circumstancesOfRestore(r Recovery) circumstances {
	c := circumstances{route: recovery.RouteRestore, outage: r.Outage, kept: r.kept}
	if d.policy.ownWorkload {
		return c
	}
	c.unflushed = r.Source.Kind == recovery.DBCopy && r.own == nil && !slices.Contains(r.Down.Flushed, r.Source.Member)
	if !r.Outage.isFromSteps() {
		mayKeepLaterWrites := d.policy.externalRecovery || d.spec.Route == recovery.RouteReplay
		c.underLoad = d.ledgerOrLast(r.Ledger).wasRunningDuring(r.Outage) && d.spec.Workload != Idle
		c.staleBackup = r.Source.Kind == recovery.SavedSnapshot && d.spec.Backup == Before && !mayKeepLaterWrites
	}
	return c
}

// wasRunningDuring reports whether the workload was running when the fault was injected. A test suite may stop it earlier on purpose.
func (l Ledger) wasRunningDuring(outage *Outage) bool {
	return l.stoppedAt.IsZero() || !l.stoppedAt.Before(outage.SignalAt)
}

// expectedInWALs returns the writes that a replay onto the recovery's backup must keep. They follow from the outage, so they do not depend
// on what the replay finds. Call it before the survivors are stopped.
//
// The WALs of a majority have every acknowledged write. Any other WAL has what its member had applied, if a graceful shutdown has synced
// its commit index.
func (d *Drill) expectedInWALs(ctx context.Context, r Recovery) (kept keptWrites, err error) {
	left := r.Outage.remains()
	joinedLater := func(m *harness.Member) bool { return !slices.Contains(r.Source.MemberIDs(), m.ID()) }
	usable := slices.DeleteFunc(r.Outage.members(left.withWAL), joinedLater) // such a WAL does not reach back to the backup
	if len(usable) >= harness.QuorumOf(r.Outage.cluster.Size()) {
		return keptWrites{all: true}, nil
	}
	for _, m := range usable {
		var revision int64
		switch {
		case slices.Contains(left.survivors, m.Name()) && d.spec.Survivors != Killed:
			revision, err = m.Revision(ctx)
		case slices.Contains(left.flushed, m.Name()):
			revision, err = d.reader().StoredRevision(ctx, m)
		}
		if err != nil {
			return keptWrites{}, err
		}
		kept.revision = max(kept.revision, revision)
	}
	return kept, nil
}
