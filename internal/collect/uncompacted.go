package collect

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Uncompacted returns a finding for every member that answers for a revision which was compacted before the member was started again. It
// has only a part of that history, so nothing else can be compared.
func Uncompacted(ctx context.Context, cluster *harness.Cluster, compacted int64) (found []verify.Finding, err error) {
	for _, m := range cluster.Members() {
		client, err := m.Dial(ctx, harness.Patient)
		if err != nil {
			return nil, err
		}
		gap, err := ReadGap(ctx, client, GapSpec{Ranges: []int64{compacted - 1}, Watch: compacted - 1})
		if err := errors.Join(err, client.Close()); err != nil {
			return nil, fmt.Errorf("ask %s for a compacted revision: %w", m.Name(), err)
		}
		if len(gap.Answered) > 0 || gap.WatchCompacted == 0 {
			found = append(found, verify.Finding{
				Kind: verify.Uncompacted, Outcome: verify.Damaged, Member: m.Name(), Revision: compacted - 1,
				Text: fmt.Sprintf("member %s answers for revision %d, although revision %d was compacted before the member was started again",
					m.Name(), compacted-1, compacted),
			})
		}
	}
	return found, nil
}
