package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// TryUnsafeAdd asks a survivor to add a member while too few members are there for a cluster with one more. etcd must refuse it: with a
// voter, the cluster would lose its quorum (server/etcdserver/server.go, mayAddMember). It is asked for a learner, which does no harm if it
// is added. The result is nil where the members left are enough.
func TryUnsafeAdd(ctx context.Context, cluster *harness.Cluster, survivors []string) (*verify.Use, error) {
	if len(survivors) == 0 || len(survivors) >= harness.QuorumOf(cluster.Size()+1) {
		return nil, nil //nolint:nilnil // nothing was tried
	}
	m, err := cluster.Member(survivors[0])
	if err != nil {
		return nil, err
	}
	place, err := cluster.Site().Place("never-started")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	client, err := m.Dial(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	use := &verify.Use{Done: []string{"an unsafe member add"}}
	added, err := client.MemberAddAsLearner(ctx, []string{place.PeerURL})
	switch {
	case errors.Is(err, rpctypes.ErrUnhealthy):
	case err != nil:
		use.Undone = fmt.Sprintf("add a member while one is missing: %v", err)
	default:
		use.Breaches = append(use.Breaches, verify.Violation{
			Kind:   verify.UnsafeAdd,
			Member: m.Name(),
			Text: fmt.Sprintf("member %s added a member while %d of %d members were there: one more voter, "+
				"and the cluster has no quorum", m.Name(), len(survivors), cluster.Size()),
		})
		_, err = client.MemberRemove(ctx, added.Member.ID)
		return use, err
	}
	return use, nil
}
