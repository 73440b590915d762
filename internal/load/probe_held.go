package load

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// held uses what clients had when they died with the cluster, see Hold. Nobody has touched their leases since.
func (u *prober) held(ctx context.Context) error {
	resp, err := u.client.Get(ctx, heldPrefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	for _, kv := range resp.Kvs {
		keys := holdings(strings.TrimSuffix(string(kv.Key), sessionName))
		if keys.session() != string(kv.Key) {
			continue
		}
		if err := u.useHeld(ctx, keys, clientv3.LeaseID(kv.Lease)); err != nil {
			return err
		}
	}
	return nil
}

func (u *prober) useHeld(ctx context.Context, keys holdings, session clientv3.LeaseID) error {
	if there, err := u.renew(ctx, keys, session); err != nil || !there {
		return err
	}
	if free, err := u.awaitFree(ctx, keys.lock()); err != nil || !free {
		return err
	}
	for key, now := range map[string]string{keys.released(): "without a lease", keys.handedOn(): fmt.Sprintf("with lease %x", session)} {
		err := u.want(ctx, key, true, verify.LeaseKept, "deleted %s, which was put again %s, with the lease of %s", key, now, keys.lock())
		if err != nil {
			return err
		}
	}
	return u.endSession(ctx, keys, session)
}

// renew renews the lease of the session, which must then have its full time. It returns false if the lease does not exist.
func (u *prober) renew(ctx context.Context, keys holdings, session clientv3.LeaseID) (there bool, err error) {
	var called time.Time
	var resp *clientv3.LeaseTimeToLiveResponse
	// A member that is behind with its log refuses both requests for a while. Both may be repeated.
	err = await.Until(ctx, await.Condition{Name: "a renewal", Timeout: time.Minute}, func(ctx context.Context) error {
		called = time.Now()
		_, err := u.client.KeepAliveOnce(ctx, session)
		if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return await.Permanent(err)
		}
		if err == nil {
			resp, err = u.client.TimeToLive(ctx, session)
		}
		return err
	})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		u.found(verify.Missing, 0, "does not have lease %x, to which %s is attached", session, keys.session())
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if least := sessionTTL - int64(time.Since(called).Seconds()) - 1; resp.TTL < least {
		u.found(verify.LeaseEarly, 0, "ends lease %x in %d s, although it has just been renewed for %d s", session, resp.TTL, sessionTTL)
	}
	return true, nil
}

// awaitFree waits until the key of a lock is gone. It returns false if that does not happen. Only time counts in which the member answers
// under one leader, because a new leader extends the lease.
func (u *prober) awaitFree(ctx context.Context, lock string) (free bool, err error) {
	held := errors.New("the lock is held")
	var term uint64
	var waited time.Duration
	last := time.Now()
	err = await.Until(ctx, await.Condition{Name: lock + " to be free", Interval: 100 * time.Millisecond, Timeout: 10 * endsWithin},
		func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, useTimeout)
			defer cancel()
			resp, err := u.client.Get(ctx, lock)
			if err != nil {
				term = 0
				return err
			}
			waited += min(time.Since(last), time.Second)
			last = time.Now()
			switch {
			case len(resp.Kvs) == 0:
				return nil
			case resp.Header.RaftTerm != term:
				term, waited = resp.Header.RaftTerm, 0
			case waited > lockTTL*time.Second+endsWithin:
				u.outlived(ctx, lock, clientv3.LeaseID(resp.Kvs[0].Lease), waited-lockTTL*time.Second)
				return await.Permanent(held)
			}
			return held
		})
	if errors.Is(err, held) {
		return false, ctx.Err()
	}
	return err == nil, err
}

// endSession revokes the lease of the session. Its keys must go, and no other.
func (u *prober) endSession(ctx context.Context, keys holdings, session clientv3.LeaseID) error {
	if _, err := u.write(ctx, operation{op: ledger.OpRevoke, lease: int64(session)}); err != nil {
		return err
	}
	for _, key := range []string{keys.handedOn(), keys.session()} {
		if err := u.want(ctx, key, false, verify.KeysLeft, "still has %s, although its lease %x was revoked", key, session); err != nil {
			return err
		}
	}
	return u.want(ctx, keys.released(), true, verify.Missing,
		"deleted %s, which has no lease, when lease %x was revoked", keys.released(), session)
}
