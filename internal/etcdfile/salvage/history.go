package salvage

import (
	"context"
	"hash/maphash"
	"slices"
	"sort"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// history summarizes what the entries ask for. Only etcd knows which of them have succeeded.
type history struct {
	Log
	seed maphash.Seed
	// puts holds the puts by their hash.
	puts map[uint64]loggedPut
	// keys holds the keys that a request mentions on its own, and ranges the ranges that one deletes, sorted and without overlaps.
	keys   map[string]keyUse
	ranges []keyRange
	// leases holds each lease's grants and revocations, in order.
	leases map[int64][]leaseEvent
	// lastPutWith holds the index of the last put with each lease.
	lastPutWith map[int64]uint64
	compactions []mark
	// authChanges has the indexes of the entries that change users or roles, and clusterChanges those for members, versions and alarms.
	authChanges, clusterChanges []uint64
	// keyRequests has the indexes of the entries that may create a revision.
	keyRequests []uint64
	// hasAuth and hasAlarm are set if authentication or an alarm may have been in effect at any time.
	hasAuth, hasAlarm bool
}

// loggedPut is a key, a value and a lease that the WAL puts.
type loggedPut struct {
	// mark has the entry, and the revision if a page has the record.
	mark
	// isRepeated is set if several entries or several revisions have it.
	isRepeated bool
	// isUpdate is set if its record is not the key's first.
	isUpdate bool
}

// keyUse describes the requests for one key.
type keyUse struct {
	isDeleted bool
	// isInherited is set if a put keeps the key's value or lease, so that the WAL does not show the whole record.
	isInherited bool
	// lease is the last put's lease.
	lease int64
}

type leaseEvent struct {
	index   uint64
	isGrant bool
	ttl     int64
}

// keyRange excludes its end. An end of "" means that it has none.
type keyRange struct{ start, end string }

func rangeOf(d *pb.DeleteRangeRequest) keyRange {
	switch end := string(d.GetRangeEnd()); end {
	case "":
		return keyRange{start: string(d.GetKey()), end: string(d.GetKey()) + "\x00"}
	case "\x00":
		return keyRange{start: string(d.GetKey())}
	default:
		return keyRange{start: string(d.GetKey()), end: end}
	}
}

func (r keyRange) contains(key string) bool { return key >= r.start && (r.end == "" || key < r.end) }

func readHistory(ctx context.Context, log Log) (*history, error) {
	h := &history{
		Log:         log,
		seed:        maphash.MakeSeed(),
		puts:        map[uint64]loggedPut{},
		keys:        map[string]keyUse{},
		leases:      map[int64][]leaseEvent{},
		lastPutWith: map[int64]uint64{},
	}
	err := log.Each(func(e wal.Entry) error {
		h.add(e)
		return context.Cause(ctx)
	})
	h.ranges = mergeRanges(h.ranges)
	return h, err
}

// requestOf returns an entry's request. That of a v2 entry has other fields with the same numbers, so it counts as empty.
func requestOf(e wal.Entry) *pb.InternalRaftRequest {
	if e.Kind() == wal.V2Request {
		return &pb.InternalRaftRequest{}
	}
	return e.Request()
}

func (h *history) add(e wal.Entry) {
	r := requestOf(e)
	if e.Kind() == wal.KeyRequest {
		h.keyRequests = append(h.keyRequests, e.Index)
	}
	switch {
	case r.GetLeaseGrant() != nil:
		id := r.GetLeaseGrant().GetID()
		h.leases[id] = append(h.leases[id], leaseEvent{index: e.Index, isGrant: true, ttl: r.GetLeaseGrant().GetTTL()})
	case r.GetLeaseRevoke() != nil:
		id := r.GetLeaseRevoke().GetID()
		h.leases[id] = append(h.leases[id], leaseEvent{index: e.Index})
	case r.GetCompaction() != nil:
		h.compactions = append(h.compactions, mark{index: e.Index, revision: r.GetCompaction().GetRevision()})
	case changesAuth(r):
		h.authChanges = append(h.authChanges, e.Index)
		h.hasAuth = h.hasAuth || r.GetAuthEnable() != nil || r.GetAuthDisable() != nil
	case r.GetAlarm().GetAction() != pb.AlarmRequest_GET:
		h.clusterChanges = append(h.clusterChanges, e.Index)
		h.hasAlarm = true
	case e.Type != wal.EntryNormal, e.ClusterVersion() != "", r.GetDowngradeInfoSet() != nil:
		h.clusterChanges = append(h.clusterChanges, e.Index)
	}
	for _, w := range writesIn(r) {
		h.addWrite(e.Index, w)
	}
}

func (h *history) addWrite(index uint64, w write) {
	if w.isRange() {
		h.ranges = append(h.ranges, rangeOf(w.deletion))
		return
	}
	use := h.keys[w.key()]
	if put := w.put; put != nil {
		hash := h.hashPut(put.GetKey(), put.GetValue(), put.GetLease())
		earlier, exists := h.puts[hash]
		h.puts[hash] = loggedPut{index: index, isRepeated: earlier.isRepeated || exists && earlier.index != index}
		use.isInherited = use.isInherited || inherits(put)
		if use.lease = put.GetLease(); use.lease != 0 {
			h.lastPutWith[use.lease] = index
		}
	} else {
		use.isDeleted = true
	}
	h.keys[w.key()] = use
}

func inherits(put *pb.PutRequest) bool { return put.GetIgnoreValue() || put.GetIgnoreLease() }

func (h *history) hashPut(key, value []byte, lease int64) uint64 {
	return maphash.Comparable(h.seed, [3]uint64{maphash.Bytes(h.seed, key), maphash.Bytes(h.seed, value), uint64(lease)})
}

// changesAuth reports whether a request may change users, roles or the auth revision. Logins and queries are entries too.
func changesAuth(r *pb.InternalRaftRequest) bool {
	return slices.Contains([]bool{
		r.GetAuthEnable() != nil, r.GetAuthDisable() != nil,
		r.GetAuthUserAdd() != nil, r.GetAuthUserDelete() != nil, r.GetAuthUserChangePassword() != nil,
		r.GetAuthUserGrantRole() != nil, r.GetAuthUserRevokeRole() != nil,
		r.GetAuthRoleAdd() != nil, r.GetAuthRoleDelete() != nil, r.GetAuthRoleGrantPermission() != nil, r.GetAuthRoleRevokePermission() != nil,
	}, true)
}

func mergeRanges(ranges []keyRange) (merged []keyRange) {
	slices.SortFunc(ranges, func(a, b keyRange) int { return strings.Compare(a.start, b.start) })
	for _, r := range ranges {
		last := len(merged) - 1
		switch {
		case last < 0 || !merged[last].contains(r.start):
			merged = append(merged, r)
		case r.end == "" || merged[last].end == "":
			merged[last].end = ""
		default:
			merged[last].end = max(merged[last].end, r.end)
		}
	}
	return merged
}

// mayDelete reports whether any entry may delete a key that has a lease, which may be 0.
func (h *history) mayDelete(key []byte, lease int64) bool {
	if h.keys[string(key)].isDeleted || h.isRevoked(lease, 0, h.Last) {
		return true
	}
	after := sort.Search(len(h.ranges), func(i int) bool { return h.ranges[i].start > string(key) })
	return after > 0 && h.ranges[after-1].contains(string(key))
}

// mayChange reports whether any entry may put or delete a key that has a lease, which may be 0.
func (h *history) mayChange(key []byte, lease int64) bool {
	_, isMentioned := h.keys[string(key)]
	return isMentioned || h.mayDelete(key, lease)
}

// isRevoked reports whether an entry after one index and up to another revokes a lease.
func (h *history) isRevoked(lease int64, after, last uint64) bool {
	index := h.nextRevocation(lease, after)
	return index > 0 && index <= last
}

// nextRevocation returns the first entry after an index that revokes a lease, or 0.
func (h *history) nextRevocation(lease int64, after uint64) uint64 {
	for _, e := range h.leases[lease] {
		if lease != 0 && !e.isGrant && e.index > after {
			return e.index
		}
	}
	return 0
}

// leaseAt returns a lease's last event up to an index and its first one after that. The index of an event that does not exist is 0.
func (h *history) leaseAt(lease int64, index uint64) (previous, next leaseEvent) {
	for _, e := range h.leases[lease] {
		if e.index > index {
			return previous, e
		}
		if !e.isGrant || !previous.isGrant { // etcd rejects the grant of an existing lease
			previous = e
		}
	}
	return previous, leaseEvent{}
}

// countBetween returns the number of sorted indexes that follow the lower of two indexes, up to the higher one.
func countBetween(indexes []uint64, a, b uint64) int {
	from, _ := slices.BinarySearch(indexes, min(a, b)+1)
	to, _ := slices.BinarySearch(indexes, max(a, b)+1)
	return to - from
}
