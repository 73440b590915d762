package salvage

import (
	"bytes"
	"context"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// contradictions lists entries that would have changed a key of a tree. Each field is an index, or 0 if there is no such entry.
type contradictions struct {
	// certain has changed a key.
	certain uint64
	// compacted may have changed a key, and the last compaction may have removed its record.
	compacted uint64
	// last may have changed a key, and follows the last mark.
	last uint64
}

func (c *contradictions) add(other contradictions) {
	c.certain = max(c.certain, other.certain)
	c.compacted = max(c.compacted, other.compacted)
	c.last = max(c.last, other.last)
}

// examination checks a tree against the entries. For each key, some entry may have left it in the tree's state, and no later one may change
// that state. So an entry that would change it raises a complaint, and an entry that can have produced it withdraws the complaint.
type examination struct {
	*evidence
	keys  *keyspace
	holes []holes.Range
	gate  gate
	// end is the index of the tree's last entry.
	end uint64
	// sorted and byLease list the watched keys.
	sorted  []string
	byLease map[int64][]string
	// existing and missing hold the complaints about the keys that the tree has, and about those that it lacks.
	existing, missing map[string]contradictions
	// leasedUntil holds the index up to which a key that the tree lacks may have existed, because its lease was revoked only then.
	leasedUntil map[string]uint64
	// lastOldRevocation is the index of the last entry that revokes a lease from before the WAL, whose keys are unknown.
	lastOldRevocation uint64
}

// findContradictions checks a draft's keys against the entries up to an index.
func (e *evidence) findContradictions(ctx context.Context, d *draft, k *keyspace, end uint64) (all contradictions, err error) {
	x := examination{
		evidence:    e,
		keys:        k,
		holes:       d.holes(),
		gate:        gate{history: e.history},
		end:         end,
		sorted:      slices.Sorted(maps.Keys(k.watched)),
		byLease:     map[int64][]string{},
		existing:    map[string]contradictions{},
		missing:     map[string]contradictions{},
		leasedUntil: map[string]uint64{},
	}
	for _, events := range e.history.leases {
		if first := events[0]; !first.isGrant && first.index <= end {
			x.lastOldRevocation = max(x.lastOldRevocation, first.index)
		}
	}
	for key, state := range k.watched {
		if state.lease != 0 {
			x.byLease[state.lease] = append(x.byLease[state.lease], key)
		}
	}
	err = e.history.Each(func(entry wal.Entry) error {
		if entry.Index <= end {
			x.examine(entry.Index, requestOf(entry))
		}
		return context.Cause(ctx)
	})
	for _, complaints := range []map[string]contradictions{x.existing, x.missing} {
		for _, c := range complaints {
			all.add(c)
		}
	}
	return all, err
}

func (x *examination) examine(index uint64, r *pb.InternalRaftRequest) {
	admitted := x.gate.admits(r)
	for _, key := range x.byLease[r.GetLeaseRevoke().GetID()] {
		x.complain(x.existing, key, index, admitted)
	}
	writes := writesIn(r)
	for _, w := range writes {
		if w.put != nil {
			x.examinePut(index, w, admitted)
			continue
		}
		accepted := min(admitted, x.history.isValid(w, index))
		deleted := rangeOf(w.deletion)
		for i, _ := slices.BinarySearch(x.sorted, deleted.start); i < len(x.sorted) && deleted.contains(x.sorted[i]); i++ {
			key := x.sorted[i]
			x.complain(x.existing, key, index, min(accepted, w.isReached(key, x.keys.watched[key])))
		}
	}
	for _, w := range writes { // afterward, because the other branch of the same transaction may have raised a complaint
		x.withdraw(index, w)
	}
}

func (x *examination) examinePut(index uint64, w write, admitted answer) {
	key := w.key()
	put := x.history.puts[x.history.hashPut(w.put.GetKey(), w.put.GetValue(), w.put.GetLease())]
	// A single mark may be an old record that a failed request has repeated.
	if isInAPage := !put.isRepeated && put.revision >= x.marks.firstRevision(); isInAPage && len(x.marks) > 1 {
		admitted = yes
	}
	state, exists := x.keys.watched[key]
	changes := min(admitted, x.history.isValid(w, index), w.isReached(key, state))
	switch {
	case exists && x.isTorn(state, index, w.put):
		x.complain(x.existing, key, index, yes)
	case exists:
		x.complain(x.existing, key, index, changes)
	case inherits(w.put), index < x.leasedUntil[key]:
	case len(w.branches) > 0 && index < x.lastOldRevocation: // the key may have existed, with a lease from before the WAL
		x.complain(x.missing, key, index, min(changes, maybe))
	default:
		x.complain(x.missing, key, index, changes)
	}
}

// isTorn reports whether a key's record is an entry's put with other bytes in its value, as after a lost write in the middle of a page. The
// record must have the put's size, lease and place among the marks, and no entry may have written it as it is.
func (x *examination) isTorn(state keyState, index uint64, put *pb.PutRequest) bool {
	hasShape := len(state.value) == len(put.GetValue()) && state.lease == put.GetLease()
	hasPlace := state.modified > x.loggedSince && x.marks.mayBeWithin(index, state.modified, state.modified)
	if !hasShape || !hasPlace || x.history.keys[string(put.GetKey())].isInherited {
		return false
	}
	_, isLogged := x.history.puts[x.history.hashPut(put.GetKey(), state.value, state.lease)]
	return !isLogged
}

// withdraw drops the complaints about the keys that a write can have left as the tree has them.
func (x *examination) withdraw(index uint64, w write) {
	key := w.key()
	state, exists := x.keys.watched[key]
	switch {
	case w.isRange():
		deleted := rangeOf(w.deletion)
		maps.DeleteFunc(x.missing, func(key string, _ contradictions) bool { return deleted.contains(key) })
	case w.put == nil:
		delete(x.missing, key)
	case exists && canProduce(w.put, state):
		delete(x.existing, key)
	case x.history.isRevoked(w.put.GetLease(), index, x.end):
		delete(x.missing, key)
		x.leasedUntil[key] = max(x.leasedUntil[key], x.history.nextRevocation(w.put.GetLease(), index))
	case x.mayBeInHole(index):
		delete(x.missing, key)
	case w.put.GetIgnoreLease(): // the key may have had any lease
		delete(x.missing, key)
	}
}

func canProduce(put *pb.PutRequest, state keyState) bool {
	hasValue := put.GetIgnoreValue() || bytes.Equal(put.GetValue(), state.value)
	return hasValue && (put.GetIgnoreLease() || put.GetLease() == state.lease)
}

func (x *examination) mayBeInHole(index uint64) bool {
	return slices.ContainsFunc(x.holes, func(h holes.Range) bool { return x.marks.mayBeWithin(index, h.From, h.To) })
}

// complain records that an entry would change a key. If it only may, the tree proves that it has not, wherever the tree has every revision
// or has been compacted as a whole.
func (x *examination) complain(complaints map[string]contradictions, key string, index uint64, changes answer) {
	c := complaints[key]
	switch {
	case changes == no:
		return
	case changes == yes:
		c.certain = index
	case x.mayBeCompacted(index):
		c.compacted = index
	case len(x.marks) > 0 && index > x.marks.atOrBefore(x.end).index:
		c.last = index
	default:
		return
	}
	complaints[key] = c
}

func (x *examination) mayBeCompacted(index uint64) bool {
	return x.keys.isCompacted && index < x.compacted.index && x.marks.mayBeWithin(index, x.settled.revision+1, x.compacted.revision)
}
