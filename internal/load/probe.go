package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// ProbeResult is the result of Use.
type ProbeResult struct {
	Done     []string // what was checked, in a few words each
	Breaches []verify.Violation
	// Undone has an error for everything that could not be checked.
	Undone error
}

// Probe is something that people and programs do with etcd beside single writes.
type Probe struct {
	name string
	do   func(*prober, context.Context) error
}

// Leases lets one lease end and keeps another one alive.
func Leases() Probe { return Probe{"leases that end and that are kept alive", (*prober).leases} }

// Compaction compacts the history.
func Compaction() Probe { return Probe{"a compaction", (*prober).compact} }

// Held uses what the client of Hold had when the members died.
func Held() Probe { return Probe{"leases that are older than the leader", (*prober).held} }

// prober makes the requests of one use and records its writes as a worker of its own.
type prober struct {
	load   *Load
	client *clientv3.Client
	member string
	digest func([]byte) string
	index  int
	seq    int64
	wrong  []verify.Violation
}

// newUser returns a user. No other writer of the load has its worker number.
func (l *Load) newUser(client *clientv3.Client, member string) *prober {
	return &prober{
		load: l, client: client, member: member, digest: ledger.Digester(l.options.DigestKey),
		index: l.options.Workers + int(l.users.Add(1)) - 1,
	}
}

// Use does all of this at once, through one member, and checks the answers. Its writes are in the ledger. Call it while the load runs; the
// client must not repeat requests.
func (l *Load) Use(ctx context.Context, client *clientv3.Client, member string, all ...Probe) ProbeResult {
	users, failures := make([]*prober, len(all)), make([]error, len(all))
	var running sync.WaitGroup
	for i, u := range all {
		users[i] = l.newUser(client, member)
		running.Go(func() { failures[i] = u.do(users[i], ctx) })
	}
	running.Wait()
	var used ProbeResult
	for i, u := range all {
		used.Breaches = append(used.Breaches, users[i].wrong...)
		if failures[i] != nil {
			used.Undone = errors.Join(used.Undone, fmt.Errorf("%s: %w", u.name, failures[i]))
			continue
		}
		used.Done = append(used.Done, u.name)
	}
	return used
}

func (u *prober) found(kind verify.Kind, revision int64, format string, args ...any) {
	text := u.member + " " + fmt.Sprintf(format, args...)
	u.wrong = append(u.wrong, verify.Violation{Kind: kind, Member: u.member, Revision: revision, Text: text})
}

// useTimeout bounds one write. It is long, because a write without an answer ends the use.
const useTimeout = 10 * time.Second

// write makes one write and records it.
func (u *prober) write(ctx context.Context, o operation) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	u.seq++
	o.seq = u.seq
	entry := ledger.Entry{Worker: u.index, Changes: o.changes(u.digest)}
	a, err := u.load.send(ctx, u.client, o, nil, &entry)
	return a, errors.Join(err, u.load.record(entry))
}

func (u *prober) put(ctx context.Context, key, value string, lease clientv3.LeaseID) (revision int64, err error) {
	a, err := u.write(ctx, operation{op: ledger.OpPut, edits: []edit{{key: key, value: value, lease: int64(lease)}}})
	return a.header.GetRevision(), err
}

// want reports a key that is not there although it must be, or the other way round.
func (u *prober) want(ctx context.Context, key string, there bool, kind verify.Kind, format string, args ...any) error {
	is, at, err := u.has(ctx, key)
	if err == nil && is != there {
		u.found(kind, at, format, args...)
	}
	return err
}

// outlived reports a key that is there so long after the end of its lease.
func (u *prober) outlived(ctx context.Context, key string, lease clientv3.LeaseID, since time.Duration) {
	kind, what := verify.LeaseLate, "is still there"
	if left, err := u.client.TimeToLive(ctx, lease); err == nil && left.GrantedTTL == 0 {
		kind, what = verify.KeysLeft, "is gone"
	}
	u.found(kind, 0, "still has %s, %s after the end of its lease %x, which %s", key, since.Round(time.Second), lease, what)
}

// compact compacts the history in the middle of three puts. What lies below must be refused, and the rest must be there.
func (u *prober) compact(ctx context.Context) error {
	const key = "/use/compacted"
	var revisions []int64
	for _, value := range []string{"first", "second", "third"} {
		revision, err := u.put(ctx, key, value, 0)
		if err != nil {
			return err
		}
		revisions = append(revisions, revision)
	}
	if _, err := u.client.Compact(ctx, revisions[1], clientv3.WithCompactPhysical()); err != nil {
		return err
	}
	_, err := u.client.Get(ctx, key, clientv3.WithRev(revisions[0]))
	if err == nil {
		u.found(verify.Uncompacted, revisions[0], "answers a read at revision %d, although revision %d was compacted", revisions[0], revisions[1])
	} else if !errors.Is(err, rpctypes.ErrCompacted) {
		return err
	}
	for i, want := range map[int]string{1: "second", 2: "third"} {
		resp, err := u.client.Get(ctx, key, clientv3.WithRev(revisions[i]))
		if err != nil {
			return err
		}
		if len(resp.Kvs) != 1 || string(resp.Kvs[0].Value) != want {
			u.found(verify.Missing, revisions[i], "does not have %s as it was at revision %d, after a compaction of revision %d",
				key, revisions[i], revisions[1])
		}
	}
	return nil
}
