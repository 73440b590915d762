package load

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// worker makes one call at a time. It changes to the next member after a call that was not acknowledged.
type worker struct {
	load   *Load
	index  int
	stream *stream
	digest func([]byte) string
	random *rand.Rand // of the reads in transactions
	leased string     // own key that was last attached to a lease, and lease is how
	lease  known
	// connections has one connection to each member; at is the index of the current one.
	connections []*connection
	at          int
	pause       time.Duration
}

// The first and the longest pause after a call that was not acknowledged. Without a pause, a dead cluster would fill the ledger.
const (
	firstPause = 50 * time.Millisecond
	lastPause  = 250 * time.Millisecond
)

// newWorker returns a worker with the connections of its group. All workers of a group start with the same member, so that they need only
// one connection.
func newWorker(l *Load, index int, connections []*connection) *worker {
	return &worker{
		load: l, index: index, stream: newStream(l.options, index), digest: ledger.Digester(l.options.DigestKey),
		random:      rand.New(rand.NewPCG(l.options.Seed, uint64(index))),
		connections: connections, at: (index / workersPerConnection) % len(connections),
	}
}

// run starts calls until begins ends; calls cancels the call in flight.
func (w *worker) run(begins, calls context.Context) {
	for begins.Err() == nil {
		// The worker skips an unreachable member without a call, because a write that was never sent needs no entry.
		client, err := w.connections[w.at].ready(begins, w.load.options.CallTimeout)
		if admit := w.load.options.Admit; err == nil && admit != nil {
			err = admit(begins, client)
		}
		if err != nil {
			w.moveOn(begins)
			continue
		}
		entry := w.call(calls, client, w.stream.next())
		if err := w.load.record(entry); err != nil {
			w.load.fail(err)
			return
		}
		if entry.Outcome == ledger.Acknowledged {
			w.pause = 0
			if pause := w.load.options.Pause; pause > 0 {
				await.Sleep(begins, pause)
			}
			continue
		}
		w.connections[w.at].suspect()
		w.moveOn(begins)
	}
}

// call makes one write and returns its entry.
func (w *worker) call(ctx context.Context, client *clientv3.Client, o operation) ledger.Entry {
	ctx, cancel := context.WithTimeout(ctx, w.load.options.CallTimeout)
	defer cancel()
	entry := ledger.Entry{Worker: w.index}
	var compare []clientv3.Cmp
	if o.op == ledger.OpTxn {
		told := w.load.told.notes.all()
		told[w.leased] = w.lease
		o = o.with(told)
		var guards []ledger.Guard
		for _, g := range o.guards {
			c, written := g.compare(told, w.digest)
			compare, guards = append(compare, c), append(guards, written)
		}
		if len(guards) > 0 {
			entry.If, entry.And = &guards[0], guards[1:]
		}
		w.ask(&o)
	}
	entry.Changes = o.changes(w.digest)
	a, err := w.load.send(ctx, client, o, compare, &entry)
	if err != nil {
		return entry
	}
	if !entry.Else {
		w.learn(o, entry.Revision)
	}
	if w.load.options.Recorder == nil {
		return entry
	}
	for _, r := range a.reads {
		r.asked.Member, r.asked.Floor = w.connections[w.at].target.Name(), entry.Floor
		w.load.told.answered(r.asked, a.header, r.answer)
	}
	return entry
}

// ask adds reads of shared keys to a transaction that changes some.
func (w *worker) ask(o *operation) {
	if w.load.options.Recorder == nil || !strings.HasPrefix(o.edits[0].key, ledger.SharedPrefix) {
		return
	}
	for range 1 + w.random.IntN(2) {
		o.reads = append(o.reads, readBetween{w.random.IntN(len(o.edits) + 1), w.load.told.request(w.random)})
		o.otherwise = append(o.otherwise, w.load.told.request(w.random))
	}
	slices.SortFunc(o.reads, func(a, b readBetween) int { return cmp.Compare(a.before, b.before) })
}

// learn notes what an acknowledged write has made of shared keys, and of the last own one with a lease.
func (w *worker) learn(o operation, revision int64) {
	for _, e := range o.edits {
		k := known{value: []byte(e.value), modified: revision, lease: e.lease}
		switch shared := strings.HasPrefix(e.key, ledger.SharedPrefix); {
		case !e.remove && shared:
			w.load.told.notes.note(e.key, k)
			raise(&w.load.told.shared, revision)
		case e.lease != 0:
			w.leased, w.lease = e.key, k
		}
	}
}

// moveOn changes to the next member after a pause.
func (w *worker) moveOn(begins context.Context) {
	w.at = (w.at + 1) % len(w.connections)
	w.pause = min(max(2*w.pause, firstPause), lastPause)
	await.Sleep(begins, w.pause)
}
