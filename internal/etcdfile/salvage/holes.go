package salvage

import (
	"bytes"
	"context"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// A request for a lost key has a different effect in the replay. All later revisions then shift, and every transaction that compares one
// fails. As far as the pages have every revision, they show which keys need a placeholder, and Base.Compare confirms the outcome. Beyond
// that, an entry is safe only if it depends on no key that may be lost.

// bridge prepares the replay onto a base with holes.
type bridge struct {
	*evidence
	base *Base
	keys *keyspace
	// confirmed is the last mark up to which the pages have every revision.
	confirmed mark
	// first holds the first record after the anchor of each key that the base lacks.
	first map[string]dbpages.Record
	// compared holds the highest revision in a hole with which a transaction compares a key that the base lacks.
	compared map[string]int64
}

// bridgeHoles sets a base's Placeholders and Unconfirmed.
func (e *evidence) bridgeHoles(ctx context.Context, base *Base, k *keyspace) error {
	b := bridge{evidence: e, base: base, keys: k, first: map[string]dbpages.Record{}, compared: map[string]int64{}}
	b.confirmed = e.marks.upTo(e.gaplessFrom(base.Revision))
	for r := range e.otherRecords(base.draft) {
		isConfirmed := r.Main > base.Revision && r.Main <= b.confirmed.revision
		if earlier, exists := b.first[string(r.Key)]; isConfirmed && (!exists || r.Before(earlier.Revision)) {
			b.first[string(r.Key)] = r
		}
	}
	err := e.history.Each(func(entry wal.Entry) error {
		if entry.Index <= base.Index {
			return nil
		}
		r := requestOf(entry)
		b.noteComparisons(r)
		erasesProof := r.GetCompaction().GetRevision() > base.Revision
		mayDiffer := entry.Index > b.confirmed.index && b.mayDependOnLostKey(r)
		if base.Unconfirmed == 0 && (erasesProof || mayDiffer) {
			base.Unconfirmed = entry.Index
		}
		return context.Cause(ctx)
	})
	if err != nil {
		return err
	}
	return b.addPlaceholders()
}

// gaplessFrom returns the last revision of the sequence that follows one in the pages.
func (e *evidence) gaplessFrom(revision int64) int64 {
	for _, c := range e.copiesAfter(revision) {
		if c.Main == revision+1 && !c.isSuspect {
			revision++
		}
	}
	return revision
}

func (b *bridge) isInBase(key []byte) bool { return b.keys.latest[b.hashKey(key)] != 0 }

func (b *bridge) isKnown(key []byte) bool {
	_, isWritten := b.first[string(key)]
	return isWritten || b.isInBase(key)
}

func comparisonsIn(r *pb.InternalRaftRequest) (all []*pb.Compare) {
	for _, w := range writesIn(r) {
		for _, branch := range w.branches {
			all = append(all, branch.txn.GetCompare()...)
		}
	}
	return all
}

func (b *bridge) noteComparisons(r *pb.InternalRaftRequest) {
	for _, c := range comparisonsIn(r) {
		revision := c.GetModRevision()
		isInHole := slices.ContainsFunc(b.base.Holes, func(h holes.Range) bool { return h.From <= revision && revision <= h.To })
		if isInHole && !b.isInBase(c.GetKey()) {
			b.compared[string(c.GetKey())] = max(b.compared[string(c.GetKey())], revision)
		}
	}
}

func (b *bridge) mayDependOnLostKey(r *pb.InternalRaftRequest) bool {
	if revoke := r.GetLeaseRevoke(); revoke != nil {
		_, next := b.history.leaseAt(revoke.GetID(), b.base.Index)
		return !next.isGrant
	}
	readsUnknown := func(c *pb.Compare) bool { return len(c.GetRangeEnd()) > 0 || !b.isKnown(c.GetKey()) }
	needsUnknown := func(w write) bool {
		needsKey := w.deletion != nil || inherits(w.put)
		return w.isRange() || needsKey && !b.isKnown([]byte(w.key()))
	}
	return slices.ContainsFunc(comparisonsIn(r), readsUnknown) || slices.ContainsFunc(writesIn(r), needsUnknown)
}

func (b *bridge) addPlaceholders() error {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(b.first)), maps.Keys(b.compared))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		kv := b.placeholderFor(key)
		if kv == nil {
			continue
		}
		value, err := proto.Marshal(kv)
		if err != nil {
			return err
		}
		const afterRealRecords = 1 << 40
		at := dbpages.Revision{Main: kv.GetModRevision(), Sub: afterRealRecords + int64(len(b.base.Placeholders))}
		b.base.Placeholders = append(b.base.Placeholders, dbpages.Pair{Key: encodeRevision(at, false), Value: value})
	}
	slices.SortFunc(b.base.Placeholders, func(a, b dbpages.Pair) int { return bytes.Compare(a.Key, b.Key) })
	return nil
}

// placeholderFor returns the state that a lost key must have had, except for its value. It returns nil if the key was not lost.
func (b *bridge) placeholderFor(key string) *mvccpb.KeyValue {
	next, isWritten := b.first[key]
	if b.isInBase([]byte(key)) || next.Version == 1 {
		return nil
	}
	revision, isCompared := b.compared[key]
	if !isCompared {
		revision = b.base.Holes[len(b.base.Holes)-1].To
	}
	kv := &mvccpb.KeyValue{Key: []byte(key), CreateRevision: revision, ModRevision: revision, Version: 1}
	switch {
	case next.Create > revision:
		return nil
	case next.IsTombstone: // the revocation of its lease may have deleted it
		if lease := b.history.keys[key].lease; b.history.isRevoked(lease, b.base.Index, b.confirmed.index) {
			kv.Lease = lease
		}
	case isWritten:
		kv.CreateRevision = next.Create
		kv.Version = next.Version - 1
	}
	return kv
}
