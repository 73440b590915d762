package phase

import (
	"context"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/compare"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// OmitOwnWrites follows ReadInto after a runbook whose data has no known end. If the runbook has written keys of its own before the drill's
// first write, it lowers r.At.Revision to the end of the recovered data, and reads the members again. See compare.RecoveredEnd for old.
func (r *Reading) OmitOwnWrites(ctx context.Context, ev *evidence.Evidence, old ledger.Stream[ledger.Record]) error {
	i := slices.IndexFunc(ev.Restored, func(m evidence.Member) bool { return m.ReadAt != 0 && m.Extent == evidence.Everything })
	if i < 0 {
		return nil
	}
	entries := ledger.ReadEntries(artifacts.Opener(r.Reader.Dir.Ledger()))
	end, err := compare.RecoveredEnd(old, r.Reader.Dir.History(ev.Restored[i].Name), entries)
	if err != nil {
		return fmt.Errorf("find the end of the recovered data: %w", err)
	}
	end = max(end, r.At.Compacted)
	if isUnrelated := end <= 0; isUnrelated || end >= r.At.Revision { // unrelated keys may be a different cluster's backup
		return nil
	}
	r.At.Revision = end
	r.ConcurrentTask = nil
	_, err = r.ReadInto(ctx, ev)
	return err
}

// ReadFinalKeys follows ReadInto, and adds the keys with which the user's recovery has left the cluster, if they are needed.
func (r Reading) ReadFinalKeys(ctx context.Context, ev *evidence.Evidence) error {
	if err := r.Reader.FinalKeys(Collecting(ctx, "members"), r.Cluster, ev.Restored, ev.Restoration); err != nil {
		return fmt.Errorf("collect evidence: %w", err)
	}
	return nil
}

// recordContinued follows ReadInto, and adds the record of a runbook that has started the members on their own data.
func (r *Reading) recordContinued(ctx context.Context, ev *evidence.Evidence) error {
	if err := r.OmitOwnWrites(ctx, ev, nil); err != nil {
		return err
	}
	ev.Restoration = &evidence.Restoration{Revision: min(r.At.Revision, ev.Canary.Revision-1), Compacted: r.At.Compacted, Started: true}
	return r.ReadFinalKeys(ctx, ev)
}
