package ledger

import "time"

// SharedPrefix is the prefix of the few keys that all workers of a load write. What clients are told of them is compared whole, because
// their state fits into memory.
const SharedPrefix = "/hot/"

// Read is an answered read of shared keys. It is at one revision, so that its answer can be computed.
type Read struct {
	Member string
	// These are the request: the keys from Key up to, and without, End; Key alone if End is empty, and all following keys if it is FromKey.
	Key, End            Key
	Limit               int64
	CountOnly, KeysOnly bool
	// SortBy is the field that orders the keys; empty for their own order. Descending reverses it.
	SortBy     string
	Descending bool
	// Modified and Created leave out keys that were modified or created at other revisions.
	Modified, Created Bounds
	// Streamed asks for the answer in parts.
	Streamed bool
	// Serializable is set if the member may answer without the others, so that its answer may be old.
	Serializable bool
	// Within is set if the transaction of this read made the revision. Later are the keys that it changed after the read, which shows them as
	// they were before. Previous is set if these are the previous values of a put or delete.
	Within, Previous bool
	Later            []Key
	// Floor is the newest revision of which any client had been told when the read began.
	Floor int64
	// Revision is that of the answer's header. At is the revision whose keys were read: the same one unless an older one was requested.
	Revision, At int64
	Pairs        []KeyValue
	Count        int64
	More         bool
}

// FromKey is the end of a request for a key and all that follow.
const FromKey Key = "\x00"

// Bounds are the first and the last revision that a request accepts; 0 for no bound.
type Bounds struct{ Min, Max int64 }

// Have tells whether the revision lies within the bounds.
func (b Bounds) Have(revision int64) bool {
	return revision >= b.Min && (b.Max == 0 || revision <= b.Max)
}

// Bounded tells whether the request leaves out keys by their revisions.
func (r Read) Bounded() bool { return r.Modified != Bounds{} || r.Created != Bounds{} }

// Covers tells whether the request is for this key among others.
func (r Read) Covers(key Key) bool {
	return key == r.Key || key > r.Key && (key < r.End || r.End == FromKey)
}

// WatchEvent is one change of which a watch was told.
type WatchEvent struct {
	Watch    int // the Watch.ID
	Record   Record
	Received int64 // in nanoseconds since 1970
	// Before is the previous value of the key, if the watch asked for it; the zero Pair if the key did not exist.
	Before KeyValue
}

// Watch describes a watch when it has ended.
type Watch struct {
	ID     int
	Member string
	// Key and End are the watched keys, as in a Read. Both are empty for all keys.
	Key, End Key
	From     int64
	// Last is the revision up to which it has been told of everything: that of its last change, or of a progress notification.
	Last int64
	// The other options of the request: previous values, no puts, no deletes, fragments of large responses, and progress notifications.
	Before, NoPuts, NoDeletes, Fragments, Progress bool
	// Wrong says how an answer broke the rules of a stream of watches; empty if none did.
	Wrong string
	// Disorder has the first change that came out of order, and counts the others.
	Disorder Disorder
	Silence  Silence
}

// Wants tells whether the watch asked for changes of this kind.
func (w Watch) Wants(key Key, isDelete bool) bool {
	return (w.Key == "" || Read{Key: w.Key, End: w.End}.Covers(key)) && !(isDelete && w.NoDeletes) && !(!isDelete && w.NoPuts)
}

// Disorder is a change that came twice, too late, or although it lies before the start of its watch.
type Disorder struct {
	Revision int64
	After    int64 // the revision of which the watch had been told before; 0 if Revision lies before its start
	Covered  bool  // After is the revision of a progress notification, which means that nothing is left up to there
	Others   int
}

// Silence means that a watch was not told of a revision which its own member had applied, and for how long it was awaited.
type Silence struct {
	Due int64
	For time.Duration
}

// Begin is the state of the shared keys when the clients of a cluster began.
type Begin struct {
	Revision int64 // 0 if no member has answered
	Pairs    []KeyValue
}

// ClientHistory is what readers and watchers beside a load were told.
type ClientHistory struct {
	Begin   Begin
	Reads   Stream[Read]       // by At
	Told    Stream[WatchEvent] // by revision, then by watch, in the order in which they came
	Watches []Watch            // by From
}
