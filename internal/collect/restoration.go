package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// This file produces the evidence.Restoration of every entry point: from running members, from restored files, or from a plan.

// restorationOf returns what a database records about its restore from the backup.
func restorationOf(database, backup recovery.Source) evidence.Restoration {
	record := evidence.Restoration{Source: backup.SHA256, Revision: backup.RestorePoint, Compacted: database.Compacted}
	if database.BumpedTo > 0 && database.BumpedTo != backup.BumpedTo { // otherwise the backup already had it
		record.BumpedFrom = database.BumpedFrom
		record.BumpedTo = database.BumpedTo
	}
	return record
}

// PlannedRestoration returns the record of a restore that follows the plan.
func PlannedRestoration(plan recovery.Plan) evidence.Restoration {
	database := recovery.Source{Compacted: plan.Compacted()}
	if plan.BumpRevision > 0 {
		database.BumpedFrom = plan.Source.LastRecord
		database.BumpedTo = plan.Revision()
	}
	return restorationOf(database, plan.Source)
}

// RestorationOfFile returns the record of a database on which no member has started, and describes the restored data in it. If the
// database ends with a bump, that is the data before the bump, of which only the keys remain to be compared. The snapshots before and
// after enclose the backup, and asked is the bump that the code was given.
func RestorationOfFile(database, before, after recovery.Source, asked uint64) (evidence.Restoration, recovery.Source) {
	record := restorationOf(database, before)
	data := database
	if record.BumpedTo > 0 && record.BumpedTo == database.LastRecord {
		// A compaction, before the backup or in an etcd that the restore has run, removes the last revisions if they only deleted keys.
		isCompacted := database.Records == database.Keys+1
		if from := record.BumpedTo - int64(cmp.Or(asked, recovery.UsualBump)); isCompacted && from <= after.RestorePoint {
			record.BumpedFrom = max(record.BumpedFrom, from)
		}
		data.LastRecord = record.BumpedFrom
		data.RestorePoint = max(data.LastRecord, 1)
		if data.LastRecord == before.LastRecord {
			data.RestorePoint = before.RestorePoint
		}
		data.Compacted = data.RestorePoint
	}
	record.Source = database.SHA256
	record.Revision = data.RestorePoint
	return record, data
}

// RunningRestore is a cluster whose members the user's recovery has started.
type RunningRestore struct {
	// Members are asked for their compaction point, and the first one for its data.
	Members []*harness.Member
	// Backups are the candidates for the restored one, newest first. Without any, the record lacks its source and its revision.
	Backups []recovery.Source
	// Save writes a snapshot of the first member to a file. If it is nil, the snapshot is saved without a rate limit.
	Save func(ctx context.Context, path string) error
}

// Restoration returns the record of a running cluster, and the backup that is closest to its data. The API cannot tell a bump from a
// compaction, so it reads a snapshot unless the hashes decide.
func (r Reader) Restoration(ctx context.Context, running RunningRestore) (record evidence.Restoration, backup recovery.Source, err error) {
	dir, err := os.MkdirTemp(r.TempDir, "restored-")
	if err != nil {
		return record, backup, err
	}
	defer func() { err = errors.Join(err, filetree.RemoveAll(dir)) }()
	r.TempDir = dir
	database, backup, err := r.identify(ctx, running)
	if database.BumpedTo <= backup.RestorePoint { // no revision of the backup was skipped
		database.BumpedTo = 0
	}
	record = restorationOf(database, backup)
	record.Started = true
	return record, backup, err
}

// identify returns the restored backup, and at least the bump and the compaction point of the running database.
func (r Reader) identify(ctx context.Context, running RunningRestore) (database, backup recovery.Source, err error) {
	if database.Compacted, err = MaxCompactRevision(ctx, running.Members); err != nil {
		return database, backup, err
	}
	member := running.Members[0]
	backups := slices.Clone(running.Backups)
	for i := range backups {
		var matches bool
		if backups[i], matches, err = r.matchHash(ctx, member, backups[i], database.Compacted); err != nil {
			return database, backup, err
		}
		if matches && database.Compacted > backups[i].RestorePoint {
			database.BumpedFrom = backups[i].LastRecord
			database.BumpedTo = database.Compacted
		}
		if matches {
			return database, backups[i], nil
		}
	}
	switch { // without a later compaction, there is no bump either
	case len(backups) == 0 && database.Compacted == 0:
		return database, backup, nil
	case len(backups) == 1 && database.Compacted <= backups[0].RestorePoint:
		return database, backups[0], nil
	}
	compacted := database.Compacted
	if database, err = r.readDatabase(ctx, running); err != nil {
		return database, backup, fmt.Errorf("read the database of %s: %w", member.Name(), err)
	}
	database.Compacted = max(database.Compacted, compacted) // the member may lag
	if backup, err = r.closestBackup(ctx, database, backups); err != nil {
		return database, backup, fmt.Errorf("identify the restored backup: %w", err)
	}
	return database, backup, nil
}

// readDatabase saves a snapshot of the first member in the temporary directory, and describes it.
func (r Reader) readDatabase(ctx context.Context, running RunningRestore) (recovery.Source, error) {
	if running.Save == nil {
		client, err := Dial(ctx, running.Members[0], harness.Patient)
		if err != nil {
			return recovery.Source{}, err
		}
		defer client.Close() //nolint:errcheck // the client is only used for reads
		running.Save = func(ctx context.Context, path string) error { return fetch.Save(ctx, client, path) }
	}
	path := filepath.Join(r.TempDir, "db")
	if err := running.Save(ctx, path); err != nil {
		return recovery.Source{}, err
	}
	return offline.Check(ctx, r.Worker, recovery.SavedSnapshot, path, offline.AllowInconsistent()) // the judge reports what is wrong
}

// FinalKeys stores the keys with which a recovery has left the cluster, if the record needs them. read has the data that was read from
// the members, of which the one with the highest revision has applied all of the recovery's writes.
func (r Reader) FinalKeys(ctx context.Context, cluster *harness.Cluster, read []evidence.Member, record *evidence.Restoration) error {
	if record == nil || !record.Started || record.InUse || len(read) == 0 {
		return nil
	}
	latest := slices.MaxFunc(read, func(a, b evidence.Member) int { return cmp.Compare(a.Revision, b.Revision) })
	if hasOnlyFirstWrite := latest.Revision <= latest.ReadAt+1; latest.ReadAt == 0 || hasOnlyFirstWrite && !record.IsOverwritten() {
		return nil
	}
	m, err := cluster.Member(latest.Name)
	if err != nil {
		return err
	}
	client, err := Dial(ctx, m, anyCluster)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	spec := ReadSpec{Revision: latest.Revision, DigestKey: r.DigestKey, HashOptional: true}
	if _, err := os.Stat(r.pageStartsFile()); err == nil { // only a large backup has it
		spec.PageStarts = ledgerfile.Read[ledger.KeyValue](r.pageStartsFile())
	}
	if _, err := r.readToFiles(ctx, client, spec, artifacts.FinalName, evidence.KeysOnly); err != nil {
		return fmt.Errorf("read the final keys of %s: %w", m.Name(), err)
	}
	record.FinalRevision = latest.Revision
	return nil
}

// ExternalPlan returns a recovery plan that describes an externally restored cluster. The backup is zero if it is unknown.
func ExternalPlan(restored *harness.Cluster, layout harness.Layout, backup recovery.Source, record evidence.Restoration) recovery.Plan {
	plan := recovery.Plan{Route: recovery.RouteRestore, Layout: layout, ClusterID: restored.ID(), Source: backup}
	if record.BumpedTo > 0 {
		plan.BumpRevision = uint64(record.BumpedTo - backup.LastRecord)
	}
	for _, seat := range layout.Seats {
		member := recovery.MemberPlan{Name: seat.Name, PeerURL: seat.PeerURL}
		if m, err := restored.Member(seat.Name); err == nil {
			member.MemberID = m.ID()
		}
		plan.Members = append(plan.Members, member)
	}
	return plan
}
