package drill

import (
	"context"
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// verifyFound judges a cluster that was restored from a backup of the user's program. Only its data tells what the backup held. known is
// the newest snapshot of the old cluster.
func (d *Drill) verifyFound(ctx context.Context, p *Recovery, known recovery.Source) (verify.Verdict, error) {
	cluster := p.Restored.Cluster
	at, err := collect.BeforeFirstWrite(ctx, cluster, p.Restored.Canary, p.runbook)
	if err != nil {
		return verify.Verdict{}, fmt.Errorf("gather evidence: %w", err)
	}
	last := p.Restored.Canary.Revision - 1 // that the restore can own
	bumped := at.Compacted >= last && last > known.RestorePoint
	if bumped {
		at.Source = p.least
	}
	evidence := p.evidence()
	evidence.Source, evidence.Origin = nil, &verify.Origin{Least: p.least, Auth: d.spec.Auth}
	evidence.Outage, evidence.Demands = outageEvidence(p.Outage), d.demands(*p)
	if err := d.gather(ctx, *p, at, &evidence); err != nil {
		return verify.Verdict{}, err
	}
	d.reader().States(ctx, cluster, evidence.Restored, d.events.At(EventHandedOver))
	d.ran = append(d.ran, collect.Versions(ctx, cluster, "")...)
	if left := d.leftRunning(ctx); len(left) > 0 {
		p.runbook.Warnings = append(p.runbook.Warnings,
			"beside etcd, your programs have left these running, which are ended now: "+strings.Join(left, ", "))
	}
	if err := d.reader().Origin(ctx, known, &evidence, bumped); err != nil {
		return verify.Verdict{}, fmt.Errorf("find the restored revision: %w", err)
	}
	if evidence.Source != nil && evidence.Source.BumpedTo > 0 {
		p.Plan.BumpRevision = uint64(evidence.Source.BumpedTo - evidence.Origin.Revision)
	}
	return d.judge(evidence, p.Ledger)
}
