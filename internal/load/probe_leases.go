package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

const (
	// shortTTL is the shortest that etcd grants by default: one and a half election timeouts, in whole seconds (server/etcdserver/server.go,
	// minTTL).
	shortTTL = 2
	// endsWithin is how long after its time a lease may end. A new leader extends all leases.
	endsWithin = 20 * time.Second
	// keepAliveFirst is how much earlier the lease begins that is kept alive. etcd looks for ended leases every half second.
	keepAliveFirst = 700 * time.Millisecond
	// keepAliveEvery is the pause between two renewals of a lease.
	keepAliveEvery = 300 * time.Millisecond
	// longestTTL is that of the last attempt. On a busy machine leases can end before their keys are written; they are then granted again
	// for twice the time.
	longestTTL = 32
)

// shortLease is a lease that ends soon.
type shortLease struct {
	id clientv3.LeaseID
	// until is the earliest time at which it may end.
	until time.Time
}

func (u *prober) grant(ctx context.Context, id clientv3.LeaseID, ttl int64) (shortLease, error) {
	called := time.Now()
	a, err := u.write(ctx, operation{op: ledger.OpGrant, lease: int64(id), ttl: ttl})
	return shortLease{id: id, until: called.Add(a.ttl)}, err
}

// leases lets one lease end and keeps another one alive. Only the key that is attached to the first one may go.
func (u *prober) leases(ctx context.Context) error {
	first := clientv3.LeaseID(time.Now().UnixNano()) // unlike those of the workers, and of an earlier use that is in the backup
	for ttl := int64(shortTTL); ; ttl *= 2 {
		err := u.twoLeases(ctx, first, ttl)
		if !errors.Is(err, errEnded) || ttl == longestTTL {
			return err
		}
		first += 2
	}
}

// errEnded marks a lease that ended in time, but before its key was written or it was renewed.
var errEnded = errors.New("the lease had ended")

func (u *prober) twoLeases(ctx context.Context, first clientv3.LeaseID, ttl int64) error {
	const ending, released, kept = "/use/lease/ends", "/use/lease/put-again-without", "/use/lease/kept-alive"
	long, err := u.grant(ctx, first+1, ttl)
	if err != nil {
		return err
	}
	await.Sleep(ctx, keepAliveFirst) // without renewals, the long lease would end before the short one
	short, err := u.grant(ctx, first, ttl)
	if err != nil {
		return err
	}
	for _, p := range []struct {
		key   string
		lease shortLease
	}{{ending, short}, {released, short}, {released, shortLease{id: clientv3.NoLease}}, {kept, long}} {
		_, err := u.put(ctx, p.key, "x", p.lease.id)
		if errors.Is(err, rpctypes.ErrLeaseNotFound) && time.Now().After(p.lease.until) {
			return errors.Join(errEnded, err)
		}
		if err != nil {
			return err
		}
	}
	alive, err := u.awaitEnd(ctx, ending, short, &long)
	if err != nil || alive {
		return err
	}
	err = u.want(ctx, released, true, verify.Missing, "deleted %s, which has no lease, at the end of lease %x", released, short.id)
	if err != nil {
		return err
	}
	there, at, err := u.has(ctx, kept)
	if err != nil || there {
		return err
	}
	left := time.Until(long.until)
	if left < 0 {
		return errEnded
	}
	u.found(verify.LeaseEarly, at, "ended lease %x, which was kept alive, %s too early, and deleted its key",
		long.id, left.Round(time.Millisecond))
	return nil
}

// awaitEnd keeps the long lease alive until the key of the short one is gone. It returns true if that does not happen.
func (u *prober) awaitEnd(ctx context.Context, key string, short shortLease, long *shortLease) (alive bool, err error) {
	condition := await.Condition{
		Name: fmt.Sprintf("the end of lease %x", short.id), Interval: keepAliveEvery, Timeout: time.Until(short.until) + endsWithin,
	}
	reached := errors.New("the key is still there")
	err = await.Until(ctx, condition, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, shortTTL*time.Second) // a renewal without an answer must not outlast the lease
		defer cancel()
		called := time.Now()
		if resp, err := u.client.KeepAliveOnce(ctx, long.id); err == nil {
			long.until = called.Add(time.Duration(resp.TTL) * time.Second)
		}
		there, at, err := u.has(ctx, key)
		switch {
		case err != nil:
			return err
		case there:
			return reached
		case time.Now().Before(short.until):
			u.found(verify.LeaseEarly, at, "ended lease %x %s too early, and deleted its key",
				short.id, time.Until(short.until).Round(time.Millisecond))
		}
		return nil
	})
	if !errors.Is(err, reached) || ctx.Err() != nil {
		return false, err
	}
	u.outlived(ctx, key, short.id, time.Since(short.until))
	return true, nil
}

// has tells whether the key exists, by a linearizable read.
func (u *prober) has(ctx context.Context, key string) (there bool, revision int64, err error) {
	resp, err := u.client.Get(ctx, key)
	if err != nil {
		return false, 0, err
	}
	return len(resp.Kvs) > 0, resp.Header.Revision, nil
}
