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

// holdings are the keys that a client has while it holds a lock. Each time that it takes the lock, it writes them below a new prefix.
type holdings string

// heldPrefix is that of all holdings.
const heldPrefix = "/use/held/"

const sessionName = "session"

func (h holdings) lock() string     { return string(h) + "lock" }      // goes with the lease of the lock
func (h holdings) released() string { return string(h) + "released" }  // was put again without that lease
func (h holdings) handedOn() string { return string(h) + "handed-on" } // was put again with the lease of the session
func (h holdings) session() string  { return string(h) + sessionName } // has the lease of the session, and is written last

const (
	// lockTTL is that of a lock, the shortest that etcd grants by default. A new leader begins to count it anew.
	lockTTL = 2
	// sessionTTL outlives every drill.
	sessionTTL = 3600
	// renewEvery is the pause between two renewals of the lock.
	renewEvery = 500 * time.Millisecond
	// heldWithin is how long Hold waits for the lock. Without it, there is nothing to use later.
	heldWithin = 5 * time.Second
)

// Hold has a client take a lock and hold it as long as it can. It returns when the lock is taken. The client dies when the returned
// function is called, which must be done before Stop, or when the context ends: the cluster then has to end its lease.
func (l *Load) Hold(ctx context.Context) (die func()) {
	ctx, cancel := context.WithCancel(ctx)
	var members []*connection
	for _, target := range l.options.Targets {
		members = append(members, &connection{target: target, access: l.options.Access})
	}
	taken := make(chan struct{})
	once := sync.OnceFunc(func() { close(taken) })
	var running sync.WaitGroup
	running.Go(func() {
		u := l.newUser(nil, "")
		var lock clientv3.LeaseID
		for at := 0; ctx.Err() == nil; at++ {
			c := members[at%len(members)]
			if client, err := c.ready(ctx, l.options.CallTimeout); err == nil {
				u.client, u.member = client, c.target.Name()
				lock = u.hold(ctx, lock, once) // the next member may answer
				c.suspect()
			}
			await.Sleep(ctx, firstPause)
		}
		for _, c := range members {
			c.close()
		}
	})
	select {
	case <-taken:
	case <-ctx.Done():
	case <-time.After(heldWithin):
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// hold renews the lock until the member does not answer, and returns it. If the lock was lost, or is 0, it is taken again. So no second
// one is held.
func (u *prober) hold(ctx context.Context, lock clientv3.LeaseID, taken func()) clientv3.LeaseID {
	for {
		call, cancel := context.WithTimeout(ctx, u.load.options.CallTimeout)
		_, err := u.client.KeepAliveOnce(call, lock)
		cancel()
		if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			if lock, err = u.take(ctx); err == nil {
				taken()
			}
		}
		if err != nil {
			return lock
		}
		await.Sleep(ctx, renewEvery)
	}
}

// take takes the lock and makes the other keys.
func (u *prober) take(ctx context.Context) (lock clientv3.LeaseID, err error) {
	lock = clientv3.LeaseID(time.Now().UnixNano())
	session := lock + 1
	keys := holdings(fmt.Sprintf("%s%x/", heldPrefix, int64(lock)))
	if _, err := u.grant(ctx, session, sessionTTL); err != nil {
		return lock, err
	}
	if _, err := u.grant(ctx, lock, lockTTL); err != nil {
		return lock, err
	}
	for _, p := range []struct {
		key   string
		lease clientv3.LeaseID
	}{
		{keys.lock(), lock}, {keys.released(), lock}, {keys.handedOn(), lock},
		{keys.released(), clientv3.NoLease}, {keys.handedOn(), session}, {keys.session(), session},
	} {
		if _, err := u.put(ctx, p.key, "x", p.lease); err != nil {
			return lock, err
		}
	}
	return lock, nil
}
