package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// keysAndHash is the extent to which the members of an application's cluster are read. HashKV covers the history.
func keysAndHash(int) verify.Extent { return verify.KeysOnly }

// appReader returns the reader for an application's cluster.
func (d *Drill) appReader() collect.Reader {
	reader := d.reader()
	reader.FirstKey = "" // the first write created no key
	return reader
}

// verifyRestored compares the restored members with the backup, and checks that an old member cannot join them. It sets the run's verdict,
// and returns how the leased keys have changed. The leases cannot have started to count down before startedAt.
func (a *appClients) verifyRestored(ctx context.Context, s *runState, startedAt time.Time) (report.LeasedKeys, error) {
	d := s.drill
	rec := s.recovery
	cluster := rec.Restored.Cluster
	evidence := d.outageRestoreEvidence(rec)
	evidence.LastRevision = a.highest
	if rec.kept != (keptWrites{}) {
		evidence.LastRevision = a.lastRevision() // an earlier cluster may have had higher ones
		evidence.Required = evidence.Required.With(verify.CheckRevision)
	}
	reader := d.appReader()
	contents, err := reader.Source(collecting(ctx, "backup"), rec.Source, evidence.Source)
	if err != nil {
		return report.LeasedKeys{}, fmt.Errorf("collect evidence: %w", err)
	}
	rec.Restored.unrenewedLeases = contents.Leases
	read := d.fencedReading(rec, &evidence)
	read.reader = reader
	read.extent = keysAndHash
	read.readBackup = func(context.Context, recovery.Source, *verify.Source) (recovery.Contents, error) {
		return contents, nil
	}
	if _, err := read.readInto(ctx, &evidence); err != nil {
		return report.LeasedKeys{}, err
	}
	reader.States(collecting(ctx, "states"), cluster, evidence.Restored, startedAt)
	d.readVersions(ctx, cluster, rec.Plan.Version, &evidence)
	return a.judge(s, evidence)
}

// lastRevision returns a revision that the current cluster is known to have committed.
func (a *appClients) lastRevision() int64 {
	if a.before == nil {
		return a.started
	}
	return a.before.Revision
}

// verifyHealed is like verifyRestored for a cluster that continues under its old ID. It compares the members with each other.
func (a *appClients) verifyHealed(ctx context.Context, s *runState, healed Healed) (_ report.LeasedKeys, err error) {
	d := s.drill
	if !healed.Canary.Acknowledged {
		if healed.Canary, err = d.awaitServing(ctx, healed.Cluster, nil); err != nil {
			return report.LeasedKeys{}, d.classifyFailure(ctx, err)
		}
	}
	a.written = a.written || healed.Canary.Revision > a.started
	evidence := healed.evidence(d.required.
		Waive(verify.ClusterKept, verify.CheckBackup, verify.CheckFence).
		Waive(verify.PendingRequests, verify.CheckState, verify.CheckMemberList))
	if evidence.Demands.NoLoss {
		evidence.Required = evidence.Required.With(verify.CheckRevision)
	}
	evidence.LastRevision = a.lastRevision()
	if err := a.readHealed(ctx, d, healed.Cluster, &evidence); err != nil {
		return report.LeasedKeys{}, err
	}
	d.readVersions(ctx, healed.Cluster, "", &evidence)
	return a.judge(s, evidence)
}

// readHealed reads all members at the revision of the first write. If the application's compactions prevent that, its requests are
// held, and the write is repeated. The requests that the members have already received can still spoil the second attempt.
func (a *appClients) readHealed(ctx context.Context, d *Drill, cluster *harness.Cluster, evidence *verify.Evidence) error {
	const attempts = 3
	read := reading{reader: d.appReader(), cluster: cluster, extent: keysAndHash}
	for attempt := 1; ; attempt++ {
		read.at.Revision = evidence.Canary.Revision
		_, err := read.readInto(ctx, evidence)
		otherRange := func(m verify.Member) bool { return max(m.HashFrom, 0) != max(evidence.Restored[0].HashFrom, 0) }
		wasCompacted := errors.Is(err, rpctypes.ErrCompacted) || err == nil && slices.ContainsFunc(evidence.Restored, otherRange)
		if !wasCompacted || attempt == attempts {
			return err
		}
		a.relay.Hold()
		if evidence.Canary, err = d.awaitServing(ctx, cluster, nil); err != nil {
			return d.classifyFailure(ctx, err)
		}
	}
}

// judge stores and judges the evidence. If the data is intact, it also compares the leased keys with those before the fault.
func (a *appClients) judge(s *runState, evidence verify.Evidence) (leased report.LeasedKeys, err error) {
	d := s.drill
	if err := a.relay.Err(); err != nil {
		return leased, err
	}
	evidence.Witness = verify.ByApplication
	if s.verdict, err = storeAndJudge(d.folder, d.events, evidence, d.run.WorkDir()); err != nil {
		return leased, err
	}
	if s.verdict.Outcome == verify.Intact && a.before != nil {
		recovered := d.folder.Keyspace(cmp.Or(evidence.Reference(), artifacts.BackupName))
		leased, err = a.before.CompareLeased(recovered, evidence.Demands.NoLoss)
	}
	a.noteRevisions(s, evidence.Canary.Revision)
	a.before = nil
	a.started = evidence.Canary.Revision
	return leased, err
}

// noteRevisions remembers the revisions around the recovery that has just been judged, if there was a fault or a restore.
func (a *appClients) noteRevisions(s *runState, recovered int64) {
	a.revisions = report.Revisions{}
	if a.before != nil {
		a.revisions.Before = a.before.Revision
	}
	if s.recovery.Plan.Route.NeedsSource() {
		a.revisions.Backup = s.verdict.RestorePoint
	}
	if a.revisions != (report.Revisions{}) {
		a.revisions.After = recovered
	}
}
