package drill

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/internal/readback"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// verifyRestored compares every member of a restored cluster with the backup, without a ledger. Clients of the cluster may have written
// since the restore, so leases and users are not compared.
func (d *Drill) verifyRestored(ctx context.Context, p Recovery) (verify.Verdict, error) {
	plain := verify.Evidence{
		Witness: verify.BySource, Members: len(p.Plan.Members), Canary: p.Restored.Canary, Source: readback.SourceOf(p.Plan),
		Identity: restoredIdentity(p), Roster: readback.Roster(p.Restored.Cluster), Disarmed: p.Restored.Disarmed,
	}
	work, workCtx := errgroup.WithContext(ctx)
	work.Go(func() error {
		_, err := d.reader().Source(workCtx, p.Source, plain.Source)
		return err
	})
	work.Go(func() (err error) {
		plain.Restored, err = d.reader().Members(workCtx, p.Restored.Cluster, readback.AtStart(p.Plan), everything)
		return err
	})
	if err := work.Wait(); err != nil {
		return verify.Verdict{}, fmt.Errorf("gather evidence: %w", err)
	}
	plain.Source.State = nil
	return d.judge(plain, Ledger{})
}
