package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// lockTTL is the TTL of the lock lease, in seconds. A new leader restarts the countdown.
	lockTTL = minLeaseTTL
	// sessionTTL is the TTL of the session lease, in seconds. It outlasts every drill.
	sessionTTL = 3600
	// lockRenewInterval is the delay between renewals of the lock lease.
	lockRenewInterval = 500 * time.Millisecond
	// lockAcquireTimeout is how long Hold waits for the lock to be acquired. If it never is, there is nothing to probe later.
	lockAcquireTimeout = 5 * time.Second
)

const (
	// lockKeyRoot is the prefix of all lock keys. Each acquisition of the lock uses a new prefix under it.
	lockKeyRoot = "/use/held/"
	// sessionKeyName is the last element of lockKeys.session.
	sessionKeyName = "session"
)

// lockKeys are the keys that the lock holder writes each time it acquires the lock. They use two leases: a short lock lease, which the
// holder keeps alive, and a long session lease.
type lockKeys struct {
	lock       string // attached to the lock lease
	detached   string // attached to the lock lease, then overwritten without a lease
	reattached string // attached to the lock lease, then overwritten with the session lease
	session    string // attached to the session lease; written last, so it implies that the other keys were written
}

func newLockKeys(prefix string) lockKeys {
	return lockKeys{
		lock:       prefix + "lock",
		detached:   prefix + "released",
		reattached: prefix + "handed-on",
		session:    prefix + sessionKeyName,
	}
}

// Hold starts a client that acquires a lease-based lock and keeps it alive, so that a probe can check the leases after an outage. It
// returns when the lock has been acquired, or after a timeout.
//
// The client stops when stop is called or ctx is done. Like a client that crashes, it does not release the lock, so the cluster must expire
// the lease. The caller must call stop before Load.Stop.
func (l *Load) Hold(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	acquired := make(chan struct{})
	holder := &lockHolder{
		prober:     l.newProber(nil, ""),
		onAcquired: sync.OnceFunc(func() { close(acquired) }),
	}
	var wg sync.WaitGroup
	wg.Go(func() { holder.run(ctx, l.roster.newPool(l.options.Access)) })
	select {
	case <-acquired:
	case <-ctx.Done():
	case <-time.After(lockAcquireTimeout):
	}
	return func() {
		cancel()
		wg.Wait()
	}
}

// lockHolder is the client that Hold runs. It uses a prober to record its writes in the ledger.
type lockHolder struct {
	*prober
	lockLease  clientv3.LeaseID // 0 if the holder has no complete lock
	renewed    renewal          // of lockLease
	onAcquired func()
}

// run holds the lock until ctx is done, and switches to the next member whenever a request fails. It closes the connections before it
// returns.
func (h *lockHolder) run(ctx context.Context, connections *pool) {
	defer connections.close()
	for n := 0; ctx.Err() == nil; n++ {
		c := connections.at(n)
		if client, err := c.readyClient(ctx, h.load.options.RequestTimeout); err == nil {
			h.client = client
			h.member = c.target.Name()
			h.keepAlive(ctx)
			c.invalidate()
		}
		await.Sleep(ctx, minBackoff)
	}
}

// keepAlive renews the lock lease until a request fails. It acquires a new lock only if the current lease does not exist or the last
// acquisition failed. The loss of a lease is recorded, because it is a violation unless the holder failed to renew the lease in time.
//
// The first lock is acquired in the same way: lockLease is initially 0, and no lease has that ID.
func (h *lockHolder) keepAlive(ctx context.Context) {
	for {
		renewCtx, cancel := context.WithTimeout(ctx, h.load.options.RequestTimeout)
		sentAt := time.Now()
		resp, err := h.client.KeepAliveOnce(renewCtx, h.lockLease)
		cancel()
		h.load.options.Observer.checkLeaseError(h.renewed, h.member, err)
		switch {
		case err == nil:
			h.renewed = h.renewed.next(resp.TTL, sentAt, h.member)
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			if err = h.acquire(ctx); err != nil {
				h.lockLease = clientv3.NoLease // the probe ignores an incomplete lock, so let it expire and acquire a new one
				h.renewed = renewal{}
			}
		}
		if err != nil {
			return
		}
		await.Sleep(ctx, lockRenewInterval)
	}
}

// acquire grants new lock and session leases and writes their keys.
func (h *lockHolder) acquire(ctx context.Context) error {
	h.lockLease = clientv3.LeaseID(time.Now().UnixNano())
	h.renewed = renewal{}
	sessionLease := h.lockLease + 1
	if _, err := h.grant(ctx, sessionLease, sessionTTL); err != nil {
		return err
	}
	h.load.sessionLease.Store(int64(sessionLease))
	lock, err := h.grant(ctx, h.lockLease, lockTTL)
	if err != nil {
		return err
	}
	h.renewed = lock.renewal
	keys := newLockKeys(fmt.Sprintf("%s%x/", lockKeyRoot, int64(h.lockLease)))
	puts := []struct {
		key   string
		lease clientv3.LeaseID
	}{
		{key: keys.lock, lease: h.lockLease},
		{key: keys.detached, lease: h.lockLease},
		{key: keys.reattached, lease: h.lockLease},
		{key: keys.detached, lease: clientv3.NoLease},
		{key: keys.reattached, lease: sessionLease},
		{key: keys.session, lease: sessionLease},
	}
	for _, put := range puts {
		if _, err := h.put(ctx, put.key, "x", put.lease); err != nil {
			return err
		}
	}
	h.onAcquired()
	return nil
}
