package load

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

const (
	maxLeases   = 4 // per worker, not counting generator.sessionLease
	maxTxnEdits = 4
)

// generator generates one worker's operations. They depend only on the seed and not on the outcome of earlier operations, so two runs with
// the same seed generate the same operations.
//
// Most operations use private keys, which only this worker writes. The others use the shared keys, which all workers write.
type generator struct {
	options      Options
	worker       int
	random       *rand.Rand
	seq          int64
	keyCount     int     // number of private keys generated so far
	leases       []int64 // IDs of the leases generated so far, except session leases
	leasedKey    string  // the private key most recently attached to one of leases
	sessionLease int64   // a lease for shared keys that is revoked during the workload; 0 if there is none
}

func newGenerator(options Options, worker int) *generator {
	return &generator{options: options, worker: worker, random: rand.New(rand.NewPCG(options.Seed, uint64(worker)))}
}

// next returns the worker's next operation.
func (g *generator) next() operation {
	g.seq++
	if g.options.Profile == Puts {
		return g.singleEdit(g.put(g.newKey()))
	}
	switch percent := g.random.IntN(100); {
	case percent < 38:
		return g.singleEdit(g.put(g.newKey()))
	case percent < 52:
		return g.singleEdit(g.put(g.earlierKey()))
	case percent < 60:
		return g.singleEdit(g.delete())
	case percent < 70:
		return g.txn()
	case percent < 92:
		return g.sharedOperation()
	case percent < 98 && len(g.leases) > 0:
		return g.singleEdit(g.attachLease(g.put(g.newKey())))
	case len(g.leases) < maxLeases:
		op := g.grant()
		g.leases = append(g.leases, op.lease)
		return op
	default:
		return g.singleEdit(g.attachLease(g.put(g.earlierKey())))
	}
}

// singleEdit returns an operation that consists of one edit.
func (g *generator) singleEdit(e edit) operation {
	kind := ledger.OpPut
	if e.remove {
		kind = ledger.OpDelete
	}
	return operation{seq: g.seq, kind: kind, edits: []edit{e}}
}

// grant returns a lease grant. The client chooses the lease ID, so that the ID is known even if the response is lost.
func (g *generator) grant() operation {
	id := int64(g.random.Uint64N(math.MaxInt64)) + 1
	if prefix := g.options.LeaseIDPrefix; prefix != 0 {
		id = int64(prefix)<<32 | id>>31 // id has 63 bits, of which the shift keeps the upper 32
	}
	return operation{seq: g.seq, kind: ledger.OpGrant, lease: id, ttl: int64(g.options.LeaseTTL / time.Second)}
}

// txn returns a transaction on private keys. Some transactions have a guard that fails, and some update a leased key while preserving its
// value or lease.
func (g *generator) txn() operation {
	op := operation{seq: g.seq, kind: ledger.OpTxn}
	for range 2 + g.random.IntN(maxTxnEdits-1) {
		e := g.txnEdit()
		if containsKey(op.edits, e.key) {
			e = g.put(g.newKey())
		}
		op.edits = append(op.edits, e)
	}
	canUpdateLeasedKey := g.leasedKey != "" && !containsKey(op.edits, g.leasedKey)
	switch variant := g.random.IntN(4); {
	case variant == 0:
		op.guards = []guard{alwaysFalse(g.earlierKey())}
	case variant == 1 && canUpdateLeasedKey:
		e := g.put(g.leasedKey)
		e.keep = g.fieldToPreserve()
		op.edits[0] = e
		op.guards = []guard{ifUnmodified(e.key)}
	}
	return op
}

// fieldToPreserve chooses whether a put keeps the key's value or its lease. It never keeps the value if values must be unique.
func (g *generator) fieldToPreserve() preservedField {
	if oneIn(g.random, 2) || g.options.UniqueValues {
		return keepLease
	}
	return keepValue
}

// txnEdit returns a random put or delete of a private key.
func (g *generator) txnEdit() edit {
	switch g.random.IntN(8) {
	case 0, 1:
		return g.delete()
	case 2, 3, 4:
		return g.put(g.earlierKey())
	case 5:
		return g.attachLease(g.put(g.newKey()))
	default:
		return g.put(g.newKey())
	}
}

func (g *generator) put(key string) edit { return edit{key: key, value: g.value()} }

// delete returns a delete of a private key. One in eight targets a key that never exists. Such a delete creates no revision, so it tests
// the case in which a response contains the revision of a different client's write.
func (g *generator) delete() edit {
	if oneIn(g.random, 8) {
		return edit{key: fmt.Sprintf("/w%02d/nothing", g.worker), remove: true}
	}
	return edit{key: g.earlierKey(), remove: true}
}

// attachLease attaches a put to one of the worker's leases, if it has any.
func (g *generator) attachLease(e edit) edit {
	if len(g.leases) > 0 {
		e.lease = pick(g.random, g.leases...)
		g.leasedKey = e.key
	}
	return e
}

// newKey returns a private key that has not been used before.
func (g *generator) newKey() string {
	g.keyCount++
	return g.privateKey(g.keyCount)
}

// earlierKey returns a private key that has been used before, if there is one. The key does not necessarily exist in the cluster.
func (g *generator) earlierKey() string {
	if g.keyCount == 0 {
		return g.newKey()
	}
	return g.privateKey(1 + g.random.IntN(g.keyCount))
}

func (g *generator) privateKey(n int) string { return fmt.Sprintf("/w%02d/k%06d", g.worker, n) }

// value returns a random value that starts with the worker and sequence numbers of the write.
func (g *generator) value() string {
	value := []byte(ledger.ValuePrefix(g.worker, g.seq))
	for len(value) < g.options.ValueBytes {
		value = binary.LittleEndian.AppendUint64(value, g.random.Uint64())
	}
	return string(value[:g.options.ValueBytes])
}

// containsKey reports whether one of the edits changes key.
func containsKey(edits []edit, key string) bool {
	return slices.ContainsFunc(edits, func(e edit) bool { return e.key == key })
}

// pick returns one of the choices at random.
func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// oneIn returns true with probability 1/n.
func oneIn(random *rand.Rand, n int) bool { return random.IntN(n) == 0 }
