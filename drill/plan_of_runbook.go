package drill

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// planOfRunbook finds out which of the sources the runbook has restored, and notes whether it has compacted the cluster since.
func (d *Drill) planOfRunbook(ctx context.Context, sources []recovery.Source, layout harness.Layout, p *Recovery) (err error) {
	cluster, compacted := p.Restored.Cluster, collect.Compaction{First: p.Restored.Canary.Revision}
	if compacted.To, err = collect.CompactedBy(ctx, cluster); err != nil {
		return err
	}
	if compacted.To < compacted.First {
		p.Plan, _, err = d.reader().PlanOf(ctx, sources, cluster, layout)
		return err
	}
	p.runbook.CompactedTo = compacted.To
	p.Plan = collect.PlanOfOthers(cluster, layout)
	p.Plan.Source, p.Plan.BumpRevision, err = d.reader().PlanOfCompacted(ctx, sources, cluster, compacted)
	return err
}

// readAt returns the revision at which the restored members are read.
func (p Recovery) readAt() collect.At {
	at := collect.AtStart(p.Plan)
	if p.runbook != nil {
		at = at.AfterCompaction(p.runbook.CompactedTo)
	}
	return at
}
