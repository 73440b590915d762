package collect

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// readStateWithin bounds the reading of all states, which needs a leader.
const readStateWithin = 2 * time.Minute

// States reads the data of each member beside its keys. since is the earliest start of its leases. Call it when no old member runs
// beside the cluster any more, because some requests go through raft.
func (r Reader) States(ctx context.Context, cluster *harness.Cluster, shown []verify.Member, since time.Time) {
	within, cancel := context.WithTimeout(ctx, readStateWithin)
	defer cancel()
	var reading sync.WaitGroup
	for i, m := range cluster.Members() {
		reading.Go(func() {
			state, err := r.state(within, m, shown[i].ClusterID)
			if err != nil { // evidence, too: a member can have its keys and no quorum
				shown[i].Unread = err.Error() + slowDisk(ctx, m)
				return
			}
			shown[i].State, shown[i].Age = state, time.Since(since)
		})
	}
	reading.Wait()
}

// slowDisk tells that the member's log reports a slow disk; else it is empty. The first text is of etcd's server/storage/wal, the second
// of its server/etcdserver/raft.go.
func slowDisk(ctx context.Context, m *harness.Member) string {
	for _, text := range []string{"slow fdatasync", "slow disk"} {
		if line, err := m.Said(ctx, text); err == nil && line != "" {
			return "; its log reports a slow disk"
		}
	}
	return ""
}

// state reads one member, which must answer with the cluster ID that it had when its keys were read.
func (r Reader) state(ctx context.Context, m *harness.Member, cluster identity.ClusterID) (*ledger.State, error) {
	client, err := m.DialOf(ctx, cluster, harness.Patient)
	if err != nil {
		return nil, err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	var state ledger.State
	err = ledgerfile.Write(r.Folder.LeasesOf(m.Name()), func(lease func(ledger.Lease) error) (err error) {
		state, err = ReadState(ctx, client, lease)
		return err
	})
	return &state, err
}
