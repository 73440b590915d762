package collect

import (
	"context"
	"fmt"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// OwnState is what one member holds itself, as opposed to what it asks the leader for.
type OwnState struct {
	ledger.State // with the member list, the alarms, the users and the roles
	Revision     int64
	Compacted    int64
	HashKV       uint32
	LeaseIDs     []int64 // sorted
}

// ReadOwnState reads a member's state after the member has applied all acknowledged requests. Some of the reads go through Raft, so the
// cluster must have a leader.
func ReadOwnState(ctx context.Context, client *clientv3.Client) (OwnState, error) {
	if _, err := client.Get(ctx, keypage.FirstKey, clientv3.WithCountOnly()); err != nil {
		return OwnState{}, fmt.Errorf("wait for acknowledged requests: %w", err)
	}
	hash, err := hashAt(ctx, client, 0)
	if err != nil {
		return OwnState{}, err
	}
	own := OwnState{Revision: hash.to, Compacted: hash.from, HashKV: hash.value}
	list, err := client.Leases(ctx)
	if err != nil {
		return own, fmt.Errorf("list leases: %w", err)
	}
	for _, lease := range list.Leases {
		own.LeaseIDs = append(own.LeaseIDs, int64(lease.ID))
	}
	slices.Sort(own.LeaseIDs)
	r := stateReader{client: client}
	for _, read := range []func(context.Context) error{r.readMembers, r.readAlarms, r.readAuth} {
		if err := read(ctx); err != nil {
			return own, fmt.Errorf("read members, alarms and users: %w", err)
		}
	}
	own.State = r.state
	return own, nil
}

// ReadLeases returns the leases that the member lists, with the TTLs and the keys that the leader has for them.
func ReadLeases(ctx context.Context, client *clientv3.Client) (leases []ledger.Lease, err error) {
	r := stateReader{client: client, onLease: func(lease ledger.Lease) error {
		leases = append(leases, lease)
		return nil
	}}
	err = r.readLeases(ctx)
	return leases, err
}
