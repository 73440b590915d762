package load

import (
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// sharedDirectories returns the prefixes that group the shared keys. Range reads, watches and deletes operate on them.
func sharedDirectories() []string {
	return []string{ledger.SharedPrefix + "a/", ledger.SharedPrefix + "b/", ledger.SharedPrefix + "c/"}
}

// sharedKeys returns the keys that all workers write. They cover edge cases: a key that is a prefix of another, a long key, and a key that
// is not valid text.
func sharedKeys() []string {
	return []string{
		ledger.SharedPrefix + "a/1",
		ledger.SharedPrefix + "a/10",
		ledger.SharedPrefix + "a/2",
		ledger.SharedPrefix + "b/1",
		ledger.SharedPrefix + "b/" + strings.Repeat("long", 40),
		ledger.SharedPrefix + "b/z",
		ledger.SharedPrefix + "c/",
		ledger.SharedPrefix + "c/1",
		ledger.SharedPrefix + "c/2",
		ledger.SharedPrefix + "c/\xff\x00",
	}
}

// sharedOperation returns an operation on the shared keys.
func (g *generator) sharedOperation() operation {
	switch percent := g.random.IntN(100); {
	case percent < 40:
		return g.singleEdit(g.putShared())
	case percent < 46:
		return g.singleEdit(edit{key: g.sharedKey(), remove: true})
	case percent < 52:
		return g.deleteDirectory()
	case percent < 80:
		return g.sharedTxn()
	default:
		return g.sessionStep()
	}
}

func (g *generator) sharedKey() string { return pick(g.random, sharedKeys()...) }

// putShared returns a put of a shared key, with a value length between MinValueBytes and Options.ValueBytes.
func (g *generator) putShared() edit {
	e := g.put(g.sharedKey())
	length := MinValueBytes + g.random.IntN(len(e.value)-MinValueBytes+1)
	e.value = e.value[:length]
	e.prevKV = oneIn(g.random, 2)
	return e
}

// deleteDirectory returns a delete of all keys under one of the shared directories.
func (g *generator) deleteDirectory() operation {
	op := operation{seq: g.seq, kind: ledger.OpDelete, prefix: pick(g.random, sharedDirectories()...)}
	for _, key := range sharedKeys() {
		if strings.HasPrefix(key, op.prefix) {
			op.edits = append(op.edits, edit{key: key, remove: true})
		}
	}
	return op
}

// sharedTxn returns a transaction that is guarded by shared keys. It changes shared keys and, unless it already has maxTxnEdits edits, a
// private key, which only this worker writes.
func (g *generator) sharedTxn() operation {
	var op operation
	if oneIn(g.random, 4) {
		op = g.deleteDirectory()
		op.kind = ledger.OpTxn
	} else {
		op = operation{seq: g.seq, kind: ledger.OpTxn, edits: []edit{g.putShared()}}
	}
	candidates := []edit{
		g.putShared(),
		{key: g.sharedKey(), remove: true, prevKV: true},
		g.put(g.newKey()),
	}
	for _, e := range candidates {
		if len(op.edits) < maxTxnEdits && !containsKey(op.edits, e.key) {
			op.edits = append(op.edits, e)
		}
	}
	first := &op.edits[0]
	switch {
	case !first.remove && oneIn(g.random, 4):
		first.keep = g.fieldToPreserve()
		op.guards = []guard{ifUnmodified(first.key)}
	case oneIn(g.random, 2):
		op.guards = []guard{randomGuard(g.random, first.key)}
	default:
		op.guards = []guard{randomGuard(g.random, g.sharedKey())}
	}
	if oneIn(g.random, 3) {
		op.guards = append(op.guards, randomGuard(g.random, g.sharedKey()))
	}
	op.nested = oneIn(g.random, 8)
	return op
}

// sessionStep returns the next operation of a session like those that applications use for locks: grant a lease, attach keys to it, and
// revoke it.
func (g *generator) sessionStep() operation {
	if g.sessionLease == 0 {
		op := g.grant()
		g.sessionLease = op.lease
		return op
	}
	lease := g.sessionLease
	if oneIn(g.random, 3) {
		g.sessionLease = 0
		return operation{seq: g.seq, kind: ledger.OpRevoke, lease: lease}
	}
	e := g.putShared()
	e.lease = lease
	return g.singleEdit(e)
}
