package load

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// After a failure, a worker backs off exponentially between these limits. Otherwise, an unavailable cluster would flood the ledger.
const (
	minBackoff = 50 * time.Millisecond
	maxBackoff = 250 * time.Millisecond
)

// worker sends one write at a time. It switches to the next member after a write that is not acknowledged.
type worker struct {
	load      *Load
	index     int
	generator *generator
	digest    func([]byte) string
	random    *rand.Rand // generates the reads within transactions

	grants      grants
	leasedKey   string   // the key, written only by this worker, that it most recently attached to a lease
	leasedState keyState // the state of leasedKey after that write

	connections *pool
	turn        int // selects the next connection
	current     *connection
	backoff     time.Duration
}

// newWorker returns a worker that shares connections with the other workers in its group of workersPerConnection. All workers in a group
// start with the same member, so the group initially opens only one connection.
func newWorker(l *Load, index int, connections *pool) *worker {
	turn := index / workersPerConnection
	return &worker{
		load:        l,
		index:       index,
		grants:      grants{},
		generator:   newGenerator(l.options, index),
		digest:      ledger.Digester(l.options.DigestKey),
		random:      rand.New(rand.NewPCG(l.options.Seed, uint64(index))),
		connections: connections,
		turn:        turn,
		current:     connections.at(turn),
	}
}

// run sends writes until runCtx is done. An in-flight write is only canceled by requestCtx.
func (w *worker) run(runCtx, requestCtx context.Context) {
	// A throttled worker writes once per interval. The workers' turns are spread over it.
	interval := time.Duration(w.load.options.Workers) * time.Second / throttledRate
	firstTurn := time.Now().Add(time.Duration(w.index) * time.Second / throttledRate)
	for runCtx.Err() == nil {
		// Skip an unreachable member before sending, because a write that was never sent needs no ledger entry.
		client, err := w.current.readyClient(runCtx, w.load.options.RequestTimeout)
		if admit := w.load.options.Admit; err == nil && admit != nil {
			if err = admit(runCtx, client); errors.Is(err, ErrReconnect) {
				w.current.discard(client)
			}
		}
		if err != nil {
			w.switchMember(runCtx)
			continue
		}
		if !w.load.pace.begin(runCtx, time.Now().Add(interval-(time.Since(firstTurn)+interval)%interval)) {
			return
		}
		entry := w.write(requestCtx, client, w.generator.next())
		w.load.pace.end()
		if err := w.load.record(entry); err != nil {
			w.load.fail(err)
			return
		}
		if entry.Outcome == ledger.Acknowledged {
			w.backoff = 0
			if pause := w.load.options.WriteInterval; pause > 0 {
				await.Sleep(runCtx, pause)
			}
			continue
		}
		w.current.invalidate()
		w.switchMember(runCtx)
	}
}

// write sends one operation and returns its ledger entry.
func (w *worker) write(ctx context.Context, client *clientv3.Client, op operation) ledger.Entry {
	ctx, cancel := w.load.limitWrite(ctx, w.current.target, func() bool { return client.ActiveConnection().GetState() == connectivity.Ready })
	defer cancel()
	entry := ledger.Entry{Worker: w.index}
	var compares []clientv3.Cmp
	if op.kind == ledger.OpTxn {
		states := w.load.recorder.sharedStates.snapshot()
		states[w.leasedKey] = w.leasedState
		op = op.withPreservedFields(states)
		var guards []ledger.Guard
		compares, guards = w.resolveGuards(op.guards, states)
		if len(guards) > 0 {
			entry.If = &guards[0]
			entry.And = guards[1:]
		}
		w.addReads(&op)
	}
	entry.Changes = op.changes(w.digest)
	sentAt := time.Now()
	result, err := w.load.execute(ctx, client, op, compares, &entry)
	w.load.options.Observer.checkWrite(w.grants, op, w.current.target.Name(), sentAt, err)
	if err != nil {
		return entry
	}
	if entry.ShowsAvailability() && w.load.isMeasured.Load() {
		storeMax(&w.current.target.latestServedCall, int64(sentAt.Sub(w.load.startedAt)))
	}
	if !entry.Else {
		w.updateKeyStates(op, entry.Revision)
	}
	if w.load.options.Recorder != nil {
		w.recordReads(result, entry.Floor)
	}
	return entry
}

// resolveGuards looks up the guards' operands in states. It returns the comparisons to send to etcd and their ledger form.
func (w *worker) resolveGuards(guards []guard, states map[string]keyState) (compares []clientv3.Cmp, recorded []ledger.Guard) {
	for _, g := range guards {
		compare, record := g.resolve(states, w.digest)
		compares = append(compares, compare)
		recorded = append(recorded, record)
	}
	return compares, recorded
}

// recordReads records the shared keys that a write returned. The floor argument is the highest revision that any client had seen when the
// write was sent.
func (w *worker) recordReads(result writeResult, floor int64) {
	for _, read := range result.reads {
		read.request.Member = w.current.target.Name()
		read.request.Floor = floor
		w.load.recorder.recordRead(read.request, result.header, read.response)
	}
}

// addReads adds random reads to both branches of a transaction on shared keys. It does nothing unless reads are recorded.
func (w *worker) addReads(op *operation) {
	if w.load.options.Recorder == nil || !strings.HasPrefix(op.edits[0].key, ledger.SharedPrefix) {
		return
	}
	for range 1 + w.random.IntN(2) {
		position := w.random.IntN(len(op.edits) + 1)
		op.reads = append(op.reads, txnRead{beforeEdit: position, Read: w.load.recorder.randomRead(w.random)})
		op.elseReads = append(op.elseReads, w.load.recorder.randomRead(w.random))
	}
	slices.SortFunc(op.reads, func(a, b txnRead) int { return cmp.Compare(a.beforeEdit, b.beforeEdit) })
}

// updateKeyStates remembers the effect of an acknowledged write on shared keys and on leased private keys, for use in later guards.
func (w *worker) updateKeyStates(op operation, revision int64) {
	for _, e := range op.edits {
		state := keyState{value: []byte(e.value), modRevision: revision, lease: e.lease}
		switch {
		case !e.remove && strings.HasPrefix(e.key, ledger.SharedPrefix):
			w.load.recorder.sharedStates.update(e.key, state)
			storeMax(&w.load.recorder.latestSharedPut, revision)
		case e.lease != 0:
			w.leasedKey = e.key
			w.leasedState = state
		}
	}
}

// switchMember selects the next member and backs off.
func (w *worker) switchMember(ctx context.Context) {
	w.turn++
	w.current = w.connections.at(w.turn)
	w.backoff = min(max(2*w.backoff, minBackoff), maxBackoff)
	await.Sleep(ctx, w.backoff)
}
