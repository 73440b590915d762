package observe

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Prefix is that of the keys of all observers. Below it, each run has a prefix of its own.
const Prefix = "etcd-drill/observe/"

// marker is the key of the observer that writes now. It ends with its lease, markerTTL after the observer was killed.
const marker = "etcd-drill/observer"

const markerTTL = 10 * time.Second

// leaseMark is the upper half of the IDs of the leases of all observers. A lease without keys has no other trace of its owner.
const leaseMark = 0x6472696c // "dril"

// claim waits until no other observer writes to the cluster, and removes what dead ones have left.
func (o *Observer) claim(ctx context.Context) error {
	var lease clientv3.LeaseID
	err := await.Until(ctx, await.Condition{Name: "the end of another observer", Interval: time.Second, Timeout: 2 * markerTTL},
		func(ctx context.Context) error {
			return o.any(ctx, o.opts.Endpoints, func(ctx context.Context, client *clientv3.Client) error {
				lease = leaseMark<<32 | clientv3.LeaseID(rand.Uint32())
				grant := &pb.LeaseGrantRequest{ID: int64(lease), TTL: int64(markerTTL / time.Second)}
				if _, err := clientv3.RetryLeaseClient(client).LeaseGrant(ctx, grant); err != nil {
					return err
				}
				free := clientv3.Compare(clientv3.CreateRevision(marker), "=", 0)
				claimed, err := client.Txn(ctx).If(free).Then(clientv3.OpPut(marker, o.opts.RunID, clientv3.WithLease(lease))).Commit()
				if err == nil && !claimed.Succeeded {
					err = fmt.Errorf("another etcd-drill observe writes to this cluster, or was killed less than %s ago", markerTTL)
				}
				return err
			})
		})
	if err != nil {
		return err
	}
	alive, end := context.WithCancel(context.WithoutCancel(ctx))
	o.alive = end
	o.keeping.Go(func() {
		_ = await.Until(alive, await.Condition{Name: "the end of the observer", Interval: markerTTL / 4}, func(ctx context.Context) error {
			return errors.Join(errors.New("it goes on"), o.any(ctx, o.opts.Endpoints, func(ctx context.Context, client *clientv3.Client) error {
				_, err := client.KeepAliveOnce(ctx, lease)
				return err
			}))
		})
	})
	return o.remove(ctx, o.opts.Endpoints)
}

// Close ends the load, and removes its keys and leases from the cluster.
func (o *Observer) Close(ctx context.Context) (err error) {
	if o.running != nil {
		err = o.Stop(ctx)
	}
	o.closeLinks()
	o.alive()
	o.keeping.Wait()
	return errors.Join(err, o.remove(ctx, o.opts.After, marker))
}

// remove removes the keys of all observers with their leases, and further keys.
func (o *Observer) remove(ctx context.Context, endpoints []string, further ...string) error {
	err := o.any(ctx, endpoints, func(ctx context.Context, client *clientv3.Client) error {
		all := []clientv3.Op{clientv3.OpDelete(Prefix, clientv3.WithPrefix())}
		for _, key := range further {
			all = append(all, clientv3.OpDelete(key))
		}
		if _, err := client.Txn(ctx).Then(all...).Commit(); err != nil {
			return err
		}
		return revokeUnused(ctx, client)
	})
	if err != nil {
		return fmt.Errorf("remove the keys %s…: %w", Prefix, err)
	}
	return nil
}

// revokeUnused revokes the leases of observers. It leaves each lease that has a key, so it deletes no key of others whatever IDs they use.
func revokeUnused(ctx context.Context, client *clientv3.Client) error {
	all, err := client.Leases(ctx)
	if err != nil {
		return err
	}
	for _, lease := range all.Leases {
		if lease.ID>>32 != leaseMark {
			continue
		}
		found, err := client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
		if err == nil && len(found.Keys) == 0 {
			_, err = client.Revoke(ctx, lease.ID)
		}
		if err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err
		}
	}
	return nil
}
