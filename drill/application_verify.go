package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/internal/application"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// keysAndHash is the extent to which the members of an application's cluster are read. HashKV covers the history.
func keysAndHash(int) verify.Extent { return verify.KeysOnly }

// nextReader returns a reader for the evidence of the next recovery.
func (c *appCluster) nextReader() collect.Reader {
	c.recoveries++
	reader := c.drill.reader()
	reader.Dir = reader.Dir.Recovery(c.recoveries)
	reader.FirstKey = "" // the first write created no key
	return reader
}

// verifyRestored compares the restored members with the backup, and checks that an old member cannot join them. The leases cannot have
// started to count down before startedAt.
func (c *appCluster) verifyRestored(ctx context.Context, startedAt time.Time) (application.Recovery, error) {
	d := c.drill
	rec := c.recovery
	evidence := rec.evidence(d.required, rec.identityAfterOutage())
	evidence.Outage = rec.Outage.evidence()
	evidence.LastRevision = c.highest
	evidence.Demands = verify.Demands{QuorumLoss: true, NoLoss: rec.inWALs.all, KeptThrough: rec.inWALs.revision}
	if rec.inWALs != (walContents{}) {
		evidence.Required = evidence.Required.With(verify.CheckRevision)
	}
	reader := c.nextReader()
	err := os.MkdirAll(filepath.Dir(reader.Dir.Source()), 0o700)
	if err == nil {
		err = artifacts.WriteJSON(reader.Dir.Source(), rec.Source) // a test may have taken other backups since
	}
	if err != nil {
		return application.Recovery{}, err
	}
	contents, err := reader.Source(collecting(ctx, "backup"), rec.Source, evidence.Source)
	if err != nil {
		return application.Recovery{}, fmt.Errorf("collect evidence: %w", err)
	}
	rec.Restored.unrenewedLeases = contents.Leases
	read := reading{
		reader:    reader,
		cluster:   c.cluster,
		at:        rec.readAt(),
		extent:    keysAndHash,
		backup:    rec.Source,
		readTools: d.readBackupTools,
		readBackup: func(context.Context, recovery.Source, *verify.Source) (recovery.Contents, error) {
			return contents, nil
		},
		concurrentTask: func(ctx context.Context, startReads func()) error {
			return d.checkFence(ctx, rec, &evidence, startReads)
		},
	}
	if _, err := read.readInto(ctx, &evidence); err != nil {
		return application.Recovery{}, err
	}
	reader.States(collecting(ctx, "states"), c.cluster, evidence.Restored, startedAt)
	d.readVersions(ctx, c.cluster, rec.Plan.Version, &evidence)
	return c.judgeRecovery(reader.Dir, evidence)
}

// verifyHealed compares the members of a cluster that continues under its old ID with each other.
func (c *appCluster) verifyHealed(ctx context.Context) (application.Recovery, error) {
	d := c.drill
	required := d.required.With(verify.CheckRevision).
		Waive(verify.ClusterKept, verify.CheckBackup, verify.CheckFence).
		Waive(verify.PendingRequests, verify.CheckState, verify.CheckMemberList)
	evidence := c.recovery.Healed().evidence(required)
	evidence.LastRevision = c.before.Revision
	read := reading{reader: c.nextReader(), cluster: c.cluster, extent: keysAndHash}
	read.at.Revision = evidence.Canary.Revision
	_, err := read.readInto(ctx, &evidence)
	if errors.Is(err, rpctypes.ErrCompacted) { // by a request that a member had received before the relay held them
		var keys application.Keys
		if keys, err = c.readKeys(ctx); err == nil {
			read.at.Revision = keys.Revision
			if err = c.awaitApplied(ctx); err == nil {
				_, err = read.readInto(ctx, &evidence)
			}
		}
	}
	if err != nil {
		return application.Recovery{}, err
	}
	d.readVersions(ctx, c.cluster, "", &evidence)
	return c.judgeRecovery(read.reader.Dir, evidence)
}

// judgeRecovery stores and judges the evidence. If the data is intact, it also compares the leased keys with those before the fault.
func (c *appCluster) judgeRecovery(dir artifacts.Folder, evidence verify.Evidence) (result application.Recovery, err error) {
	evidence.Witness = verify.ByApplication
	if c.verdict, err = storeAndJudge(dir, c.drill.events, evidence, c.drill.run.WorkDir()); err != nil {
		return result, err
	}
	result.Verdict = c.verdict
	if c.verdict.Outcome == verify.Intact {
		recovered := dir.Keyspace(cmp.Or(evidence.Reference(), artifacts.BackupName))
		result.Leased, err = c.before.CompareLeased(recovered, evidence.Demands.NoLoss)
	}
	return result, err
}
