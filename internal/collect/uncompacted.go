package collect

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Uncompacted returns a finding for each member that serves a revision that was compacted before the member restarted. Such a member has
// only part of the compacted history, so its data cannot be compared any further. The compacted argument is the compaction revision.
func Uncompacted(ctx context.Context, cluster *harness.Cluster, compacted int64) (findings []verify.Finding, err error) {
	for _, m := range cluster.Members() {
		client, err := Dial(ctx, m, harness.Patient)
		if err != nil {
			return nil, err
		}
		gap, err := ReadGap(ctx, client, GapSpec{Ranges: []int64{compacted - 1}, Watch: compacted - 1})
		if err := errors.Join(err, client.Close()); err != nil {
			return nil, fmt.Errorf("request a compacted revision from %s: %w", m.Name(), err)
		}
		if len(gap.Served) > 0 || gap.WatchCompacted == 0 {
			findings = append(findings, verify.Finding{
				Kind:     verify.Uncompacted,
				Outcome:  verify.Damaged,
				Member:   m.Name(),
				Revision: compacted - 1,
				Text: fmt.Sprintf("member %s serves revision %d, although the cluster was compacted at revision %d before the restart",
					m.Name(), compacted-1, compacted),
			})
		}
	}
	return findings, nil
}
