package ledger

import "time"

// SharedPrefix is the prefix of the few keys that all of a workload's workers write to. Their state fits in memory, so every response about
// them is checked in full.
const SharedPrefix = "/hot/"

// Read is a range request for shared keys together with its response. etcd serves it at a single revision, so the expected response can be
// computed from the writes up to that revision.
type Read struct {
	Member string
	// Key and End select the range [Key, End). An empty End selects only Key, and FromKey selects all keys from Key on.
	Key       Key
	End       Key
	Limit     int64
	CountOnly bool
	KeysOnly  bool
	// SortBy is the field to sort by, or empty to sort by key. Descending reverses the order.
	SortBy     string
	Descending bool
	// Modified and Created filter the keys by mod revision and create revision.
	Modified Bounds
	Created  Bounds
	// Streamed is set if the response was requested as a stream of chunks.
	Streamed bool
	// Serializable is set if the member may respond without consulting the others, so that the response may be stale.
	Serializable bool
	// InTxn is set if the read is part of the transaction that created the revision.
	InTxn bool
	// Previous is set if Pairs holds the previous values returned by a put or delete.
	Previous bool
	// ChangedLater lists the keys that the transaction changed after the read. The read returns their earlier state.
	ChangedLater []Key
	// Floor is the highest revision that any client had seen when the read was sent.
	Floor int64

	// Revision is the revision in the response header.
	Revision int64
	// At is the revision at which the keys were read. It equals Revision unless an older revision was requested.
	At    int64
	Pairs []KeyValue
	Count int64
	More  bool
}

// FromKey is the range end that selects a key and all keys after it.
const FromKey Key = "\x00"

// Bounds is an inclusive range of revisions. A zero field means no bound.
type Bounds struct {
	Min int64
	Max int64
}

// Contains reports whether the revision is within the bounds.
func (b Bounds) Contains(revision int64) bool {
	return revision >= b.Min && (b.Max == 0 || revision <= b.Max)
}

// Bounded reports whether the request filters keys by revision.
func (r Read) Bounded() bool { return r.Modified != Bounds{} || r.Created != Bounds{} }

// Covers reports whether the key is in the requested range.
func (r Read) Covers(key Key) bool {
	if key <= r.Key {
		return key == r.Key
	}
	return key < r.End || r.End == FromKey
}

// WatchEvent is one event received by a watch.
type WatchEvent struct {
	Watch    int // the Watch.ID
	Record   Record
	Received int64 // in nanoseconds since 1970
	// PrevKV is the key's previous value if the watch requested it. It is zero if the key did not exist.
	PrevKV KeyValue
}

// Watch describes a watch after it has stopped.
type Watch struct {
	ID     int
	Member string
	// Key and End select the watched range, as in Read. Both are empty for a watch on all keys.
	Key  Key
	End  Key
	From int64 // the start revision
	// Last is the revision up to which the watch should have received every event: the revision of its last event or progress notification.
	Last int64
	// ProgressFrom is the revision after the watch's last event, if a progress notification has taken Last beyond that event. Otherwise it
	// is 0.
	ProgressFrom int64

	PrevKV    bool // previous values were requested
	NoPuts    bool // puts are filtered out
	NoDeletes bool // deletes are filtered out
	Fragments bool // large responses may be fragmented
	Progress  bool // progress notifications were requested

	// ProtocolError describes a violation of the watch stream protocol. It is empty if there was none.
	ProtocolError string
	// OutOfOrder describes the first out-of-order event and counts the rest.
	OutOfOrder OutOfOrder
	Stall      Stall

	Open Period       // from before its request until after its last response
	Etcd VersionRange // zero unless the members' builds have changed
}

// VersionRange has the etcd versions that can have given a response. They differ if the member changed its build at about that time.
type VersionRange struct {
	Oldest string `json:"oldest"`
	Newest string `json:"newest"`
}

// String returns the versions as messages refer to them.
func (r VersionRange) String() string {
	if r.Oldest == r.Newest {
		return "etcd " + r.Oldest
	}
	return "etcd " + r.Oldest + " or " + r.Newest
}

// OnlyProgressCovers reports whether the watch reached a revision up to Last through a progress notification, and not through an event.
func (w Watch) OnlyProgressCovers(revision int64) bool {
	return w.ProgressFrom > 0 && revision >= w.ProgressFrom
}

// Wants reports whether the watch should receive a put or delete of the key.
func (w Watch) Wants(key Key, isDelete bool) bool {
	watched := Read{Key: w.Key, End: w.End}
	if w.Key != "" && !watched.Covers(key) {
		return false
	}
	if isDelete {
		return !w.NoDeletes
	}
	return !w.NoPuts
}

// OutOfOrder describes a watch event that was duplicated, arrived late, or predates the watch's start revision.
type OutOfOrder struct {
	Revision      int64
	After         int64 // the revision that the watch had received before; 0 if Revision predates the watch's start
	AfterProgress bool  // After came from a progress notification, which promises that all events up to it have been delivered
	Others        int   // the number of further out-of-order events
}

// Stall records that a watch did not receive a revision that its member had applied.
type Stall struct {
	Revision int64         // the revision that the member had applied
	Waited   time.Duration // how long the client waited for it
}

// InitialState is the state of the shared keys when the clients started.
type InitialState struct {
	Revision int64 // 0 if no member responded
	Pairs    []KeyValue
}

// ClientHistory holds the responses that readers and watchers received while a workload ran.
type ClientHistory struct {
	Initial InitialState
	Reads   Stream[Read]       // sorted by At
	Events  Stream[WatchEvent] // sorted by revision, then by watch, then in order of arrival
	Watches []Watch            // sorted by From
}
